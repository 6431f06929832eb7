// WebSocket frames: a decoder that joins them into messages, and an encoder. Source: RFC 6455 section 5, without
// extensions. Thread: pure. Memory: nothing between messages; one that spans reads or frames is collected as it
// arrives. Errors: kError names the close code, and stays. Always: the same bytes give the same events, however they
// are split.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "dataplane/base/memory/arena.h"

namespace aurora::websocket {

enum class Opcode : uint8_t { kContinuation = 0, kText = 1, kBinary = 2, kClose = 8, kPing = 9, kPong = 10 };

enum CloseCode : uint16_t {
  kNormalClosure = 1000,
  kGoingAway = 1001,
  kProtocolError = 1002,
  kUnsupportedData = 1003,
  kNoCode = 1005,  // never sent
  kInvalidText = 1007,
  kPolicyViolation = 1008,
  kMessageTooBig = 1009,
  kInternalError = 1011,
  kServiceRestart = 1012,
  kTryAgainLater = 1013,
};

class Decoder {
 public:
  enum class Event : uint8_t { kNeedMore, kText, kBinary, kPing, kPong, kClose, kError };

  // `masked`: the frames come from a client.
  Decoder(bool masked, size_t message_bytes_max) : masked_(masked), message_bytes_max_(message_bytes_max) {}

  // Consumes from the front of `in`.
  Event Next(std::string_view& in, memory::Arena& arena);
  // Of kClose: the reason; of kError: what is wrong. Valid until the next call, and no longer than `in` and the arena.
  std::string_view payload() const { return payload_; }
  // Of kClose and kError.
  uint16_t code() const { return code_; }
  size_t held_bytes() const { return message_.size(); }

 private:
  static constexpr size_t kHeaderBytesMax = 14;

  // False: it is incomplete, or Fail was called.
  bool ReadHeader(std::string_view& in);
  bool CheckHeader();
  Event Complete(Opcode opcode, std::string_view payload);
  Event CompleteClose();
  Event Fail(uint16_t code, std::string_view what);

  const bool masked_;
  const size_t message_bytes_max_;
  std::array<uint8_t, kHeaderBytesMax> header_{};
  uint8_t header_size_ = 0;
  bool in_frame_ = false;
  bool failed_ = false;
  bool final_ = false;
  Opcode opcode_ = Opcode::kText;
  Opcode message_opcode_ = Opcode::kContinuation;  // kContinuation: no message has begun
  uint16_t code_ = 0;
  uint32_t mask_ = 0;  // turned so that it begins at the next byte
  uint64_t left_ = 0;  // of the frame
  std::string message_;
  std::string control_;
  std::string_view payload_;
};

// One whole frame, in the arena. A client gives a `mask`, which nobody else must be able to predict.
std::string_view Frame(Opcode opcode, std::string_view payload, std::optional<uint32_t> mask, memory::Arena& arena);
// The payload of a close frame. The reason is cut to fit.
std::string ClosePayload(uint16_t code, std::string_view reason);

}  // namespace aurora::websocket
