// One message over TCP with all its layers. It is decoded as the bytes arrive, or encoded in one piece. Source:
// hashicorp/memberlist net.go.
// The dialling side writes the label header first, then one blob. The answer has no label header, but encryption
// authenticates the label in both directions. The blob is a type byte and payload; if compressed, inside 9 {Algo, Buf};
// if encrypted, that is inside 10 | length u32 BE | ciphertext.
// Thread: a value that uses a keyring, which must outlive it.
// Bounds: limits.h. Memory grows with the bytes that arrived, never with a length in a header. An encrypted or
// compressed body is held a second time once it is opened; kMaxNodeRecordMemory limits the node records.
// Errors: refusal() for metrics, error() as text. A refused stream stays refused. Always: the result does not depend on
// how the bytes were split, and bytes after the message are ignored.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "controlplane/gossip/wire/codec.h"
#include "controlplane/gossip/wire/packet.h"

namespace aurora::gossipwire {

struct StreamConfig {
  std::string label;
  const Keyring* keys = nullptr;
  Verify verify;
  RandomSource random_bytes;  // needed for encryption
  bool compress = true;       // Go compresses every stream; we do so only if it helps
};

// Makes the blob. On a connection that we opened, write LabelHeader(label) (layers.h) before it; in an answer write
// nothing before it. ResourceExhausted: larger than a peer would accept.
absl::StatusOr<std::string> EncodeStream(const Message& message, const StreamConfig& config);

class StreamDecoder {
 public:
  // kInbound: a peer opened the connection, so the label header comes first. kAnswer: the peer's answer on a connection
  // that we opened.
  enum class Side : uint8_t { kInbound, kAnswer };
  enum class State : uint8_t { kMore, kMessage, kRefused };

  StreamDecoder(StreamConfig config, Side side);

  State Feed(std::string_view bytes);
  State state() const { return state_; }
  // Call this after kMessage only: Ping, Ack, User, Error or PushPull.
  Message& message() { return message_; }

  Refusal refusal() const { return refusal_; }
  const absl::Status& error() const { return error_; }
  bool encrypted() const { return encrypted_; }
  bool compressed() const { return compressed_; }
  // Records of a PushPull that were left out because they were well-formed but not usable.
  uint32_t dropped_records() const { return dropped_records_; }

 private:
  enum class Step : uint8_t { kLabel, kOuter, kSealed, kBody, kPacked, kMessage, kNodes, kUserState, kUser, kDone };

  bool Advance();  // takes one step; false: needs more bytes, or is finished
  bool ReadLabel();
  bool ReadOuter();
  bool ReadSealed();
  bool ReadBody();
  bool ReadPacked();
  bool ReadMessage();
  bool ReadNode();
  bool ReadRest(std::string* out);

  template <typename M, typename Read>
  bool ReadWhole(Read read);
  bool Wait();  // waits for more bytes; refuses the stream if the body is already complete
  bool Refuse(Refusal why, std::string_view text);
  bool Finish(Message message);
  std::string_view Rest() const { return std::string_view(buffer_).substr(at_); }
  void Consume(size_t bytes);
  void Replace(std::string body);

  StreamConfig config_;
  State state_ = State::kMore;
  Step step_;
  std::string buffer_;
  size_t at_ = 0;        // consumed bytes of buffer_
  size_t fed_ = 0;       // bytes of the blob received so far
  size_t consumed_ = 0;  // bytes of the blob consumed so far
  bool whole_ = false;   // buffer_ holds the complete body
  uint64_t nodes_left_ = 0;
  uint64_t rest_bytes_ = 0;
  size_t record_memory_ = 0;
  PushPull push_pull_;
  User user_;
  Message message_;
  Refusal refusal_ = Refusal::kNone;
  absl::Status error_;
  bool encrypted_ = false;
  bool compressed_ = false;
  uint32_t dropped_records_ = 0;
};

}  // namespace aurora::gossipwire
