#include "dataplane/websocket/sessions/realtime/modalities.h"

#include <string_view>

namespace aurora::websocket {
namespace {

// Items and their parts have it in a member named "audio". In settings that member is an object.
bool HasAudioMember(dialect::Json value) {
  if (!value["audio"].text().empty() && value["type"].text() != "input_audio") {
    return true;
  }
  for (const dialect::Json below : value) {
    if (below.name() != "metadata" && below.name() != "tools" && HasAudioMember(below)) {
      return true;
    }
  }
  return false;
}

}  // namespace

Modality ModalityOf(dialect::Json settings) {
  Modality found = Modality::kUnspecified;
  for (const dialect::Json member : settings) {
    if (!member || (member.name() != "output_modalities" && member.name() != "modalities")) {
      continue;
    }
    if (!member.is_array()) {
      return Modality::kAudio;
    }
    for (const dialect::Json modality : member) {
      if (modality.text() != "text") {
        return Modality::kAudio;
      }
      found = Modality::kText;
    }
  }
  return found;
}

bool HasOutputAudio(dialect::Json event) {
  const std::string_view type = event["type"].text();
  return type.ends_with("audio.delta") || HasAudioMember(event) ||
         (type == "response.created" && ModalityOf(event["response"]) == Modality::kAudio);
}

}  // namespace aurora::websocket
