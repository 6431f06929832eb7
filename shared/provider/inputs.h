// Whether a model takes images, documents, audio or video. Routing and rehearsals both decide by it.
// Source: docs/reference/capabilities.md#images-documents-audio-and-video. Thread: pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "shared/provider/capabilities.h"

namespace aurora::provider {

// `medium` is one of kHasImage, kHasPdf, kHasAudio and kHasVideo. `modalities` are those of the model catalog or of a
// stored model, and may be empty. The result is absent if it is not known.
std::optional<bool> TakesInput(const Capabilities& capabilities, std::span<const std::string> modalities,
                               uint8_t medium);

}  // namespace aurora::provider
