#include "dataplane/websocket/sessions/realtime/transcription.h"

#include <algorithm>

namespace aurora::websocket {

dialect::Json TranscriptionModelOf(dialect::Json session) {
  const dialect::Json settings = session["audio"]["input"]["transcription"];
  return (settings ? settings : session["input_audio_transcription"])["model"];
}

void Transcription::Configure(dialect::Json session) {
  model_ = TranscriptionModelOf(session).text().substr(0, 128);
  const dialect::Json format = session["audio"]["input"]["format"];
  const std::string_view type = (format ? format["type"] : session["input_audio_format"]).text();
  const bool g711 = type == "audio/pcmu" || type == "audio/pcma" || type.starts_with("g711");
  bytes_per_second_ = g711 ? 8000 : 2 * std::clamp(format["rate"].Number().value_or(24'000), 8000.0, 48'000.0);
}

}  // namespace aurora::websocket
