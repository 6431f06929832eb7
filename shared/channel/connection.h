// Connection: sends and receives whole messages as frames on one socket. Internal to shared/channel.
// Source: proto/aurora/v1/local.proto. Thread: the loop's. Bounds: kMessageBytesMax.
// Errors: a malformed frame or an oversized message is reported like the end of the connection.
// Lifetime: the owner destroys it in `on_closed`, and may do so in `on_message`.
#pragma once

#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include "shared/channel/frames.h"
#include "shared/uv/packets.h"

namespace aurora::channel {

class Connection final : public uv::PacketObserver {
 public:
  struct Options {
    std::function<void(Message)> on_message;
    std::function<void()> on_closed;
  };
  explicit Connection(Options options) : options_(std::move(options)) {}

  // Requires: this object is the socket's observer.
  void Start(std::unique_ptr<uv::PacketSocket> socket) { socket_ = std::move(socket); }
  // False: the peer will not receive the message.
  bool Send(const Message& message);

 private:
  void OnPacket(std::string_view packet) override;
  void OnPacketsClosed() override;

  const Options options_;
  std::unique_ptr<uv::PacketSocket> socket_;
  FrameReader reader_;
};

}  // namespace aurora::channel
