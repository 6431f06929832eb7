// Peer: what one end of a session has sent: its messages, also those that must wait, and when it was last heard.
// Thread: one loop. Pure. Bounds: the caller stops reading while messages wait, so they are one read at most.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "dataplane/websocket/codec/frame.h"
#include "shared/base/time.h"

namespace aurora::websocket {

class Peer {
 public:
  static constexpr Duration kPingAfter = Duration::Seconds(30);
  static constexpr Duration kLostAfter = Duration::Seconds(90);

  Peer(bool is_client, size_t message_bytes_max) : decoder_(is_client, message_bytes_max) {}

  // Keep must follow in the same step.
  void Receive(std::string_view bytes, Instant now) {
    Heard(now);
    unread_ = unread_.empty() ? bytes : std::string_view(kept_ = std::string(unread_).append(bytes));
  }
  Decoder::Event Next(memory::Arena& arena) { return decoder_.Next(unread_, arena); }
  // Copies what has not been read.
  void Keep() {
    if (!unread_.empty() || !kept_.empty()) {
      std::string(unread_).swap(kept_);
      unread_ = kept_;
    }
  }
  const Decoder& decoder() const { return decoder_; }
  size_t held_bytes() const { return decoder_.held_bytes() + kept_.size(); }

  // Also call it while this node does not read.
  void Heard(Instant now) {
    heard_ = now;
    ping_at_ = now + kPingAfter;
  }
  Instant deadline() const { return ping_at_; }
  bool lost(Instant now) const { return now - heard_ >= kLostAfter; }
  bool TakePing(Instant now) {
    const bool due = now >= ping_at_;
    ping_at_ = due ? now + kPingAfter : ping_at_;
    return due;
  }

 private:
  Decoder decoder_;
  std::string_view unread_;
  std::string kept_;
  Instant heard_;
  Instant ping_at_ = Instant::Never();
};

}  // namespace aurora::websocket
