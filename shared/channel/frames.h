// Splits a message into frames, and joins them again. Internal to shared/channel.
// Source: proto/aurora/v1/local.proto. Thread: values. Bounds: kMessageBytesMax.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "shared/base/time.h"
#include "shared/channel/service.h"

namespace aurora::channel {

// A call or a result. LocalFrame describes the fields.
struct Message {
  uint64_t id = 0;
  Service service = {};  // NOLINT(bugprone-invalid-enum-default-initialization): 0 means that none is set.
  uint64_t deadline_ns = 0;
  bool failed = false;
  std::string data = {};
};

// Reads the clock. Fails if the request is too large.
absl::StatusOr<Message> MakeCall(uint64_t id, Service service, Duration timeout, std::string request);
Result ResultOf(Message message);

// Stops and returns false as soon as `send` does.
bool WriteFrames(const Message& message, const std::function<bool(std::string_view packet)>& send);

class FrameReader {
 public:
  // Returns the message that this packet completes. Fails for a malformed frame or an oversized message.
  absl::StatusOr<std::optional<Message>> Read(std::string_view packet);

 private:
  Message partial_;
};

}  // namespace aurora::channel
