#include "shared/channel/connection.h"

namespace aurora::channel {

static_assert(kMessageBytesMax < uv::PacketSocket::kBacklogBytesMax);

bool Connection::Send(const Message& message) {
  return WriteFrames(message, [this](std::string_view packet) { return socket_->Send(packet); });
}

// Both callbacks run as copies, because they may destroy this object.
void Connection::OnPacket(std::string_view packet) {
  absl::StatusOr<std::optional<Message>> message = reader_.Read(packet);
  if (!message.ok()) {
    OnPacketsClosed();
  } else if (message->has_value()) {
    std::function{options_.on_message}(**std::move(message));
  }
}

void Connection::OnPacketsClosed() {
  std::function{options_.on_closed}();
}

}  // namespace aurora::channel
