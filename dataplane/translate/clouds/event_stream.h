// Converts between Anthropic's server-sent events and the stream of Bedrock's InvokeModelWithResponseStream, whose
// frames carry the same events as base64. Everything between the two edges of the gateway reads server-sent events.
// Source: Amazon's API reference and Anthropic's SDK. Thread: pure. Memory: one incomplete frame (llm::kFrameBytesMax).
// Errors: a damaged stream ends with an error event. Always: the result does not depend on how the bytes are divided.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "shared/http/inflate.h"

namespace aurora::clouds {

inline constexpr std::string_view kEventStreamType = "application/vnd.amazon.eventstream";

class InvokeStreamDecoder {
 public:
  // Call it before the first bytes if a proxy has compressed the stream.
  void ExpectCompressed() { inflater_ = std::make_unique<http::Inflater>(); }
  // Appends the events that these bytes complete. A body that does not begin like a frame is appended as it is.
  void Read(std::string_view bytes, std::string& out);

 private:
  enum class State : uint8_t { kStart, kFrames, kNoFrames, kFailed };

  void ReadPlain(std::string_view bytes, std::string& out);
  void ReadFrame(std::string_view bytes, std::string& out);
  void Fail(std::string& out);

  std::string incomplete_;
  std::unique_ptr<http::Inflater> inflater_;
  State state_ = State::kStart;
};

// Appends a frame for each of these complete events. An error becomes an exception. A ping or a comment becomes a frame
// of a type that Amazon's SDKs skip, so it still keeps the connection alive.
void EncodeInvokeStream(std::string_view events, std::string& out);

// Appends the exception frame for an error in Anthropic's form.
void EncodeInvokeError(std::string_view error, std::string& out);

}  // namespace aurora::clouds
