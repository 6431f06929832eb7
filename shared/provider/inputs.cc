#include "shared/provider/inputs.h"

#include <algorithm>
#include <string_view>

#include "shared/base/check.h"
#include "shared/base/request_features.h"

namespace aurora::provider {
namespace {

struct InputKind {
  uint8_t medium;
  Capabilities::Input Capabilities::* capability;
  std::string_view modality;
  std::string_view other_spelling;
};

constexpr InputKind kInputKinds[] = {
    {kHasImage, &Capabilities::image_input, "image", "vision"},
    {kHasPdf, &Capabilities::document_input, "file", "pdf"},
    {kHasAudio, &Capabilities::audio_input, "audio", "audio"},
    {kHasVideo, &Capabilities::video_input, "video", "video"},
};

}  // namespace

std::optional<bool> TakesInput(const Capabilities& capabilities, std::span<const std::string> modalities,
                               uint8_t medium) {
  const InputKind* const kind = std::ranges::find(kInputKinds, medium, &InputKind::medium);
  AURORA_CHECK(kind != std::end(kInputKinds));
  if (const Capabilities::Input stated = capabilities.*(kind->capability); stated != Capabilities::Input::kUnknown) {
    return stated == Capabilities::Input::kYes;
  }
  if (std::ranges::contains(modalities, kind->modality) || std::ranges::contains(modalities, kind->other_spelling)) {
    return true;
  }

  // The catalog leaves documents and video out for many models that take them, and all of those take images.
  const bool may_be_left_out = medium == kHasPdf || medium == kHasVideo;
  if (modalities.empty() || (may_be_left_out && TakesInput(capabilities, modalities, kHasImage) == true)) {
    return std::nullopt;
  }
  return false;
}

}  // namespace aurora::provider
