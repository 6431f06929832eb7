// Whether the settings or the events of a Realtime session have audio output. Both the beta and the GA names are read.
// Thread: pure.
#pragma once

#include <cstdint>

#include "dataplane/base/json/json.h"

namespace aurora::websocket {

enum class Modality : uint8_t { kUnspecified, kText, kAudio };

// `settings`: a session or a response. Anything but a list of "text" counts as audio.
Modality ModalityOf(dialect::Json settings);
// Whether an event of the provider has the model's audio, or begins a response that will have some.
bool HasOutputAudio(dialect::Json event);

}  // namespace aurora::websocket
