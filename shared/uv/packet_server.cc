#include "shared/uv/packet_server.h"

#include <utility>

#include "shared/base/status.h"

namespace aurora::uv {

class PacketServer::Connection final : public PacketObserver, public std::enable_shared_from_this<Connection> {
 public:
  explicit Connection(PacketServer& owner) : owner_(owner) {}
  void Start(std::unique_ptr<PacketSocket> socket) {
    socket_ = std::move(socket);
    socket_->EnableBacklog();
  }

  void OnPacket(std::string_view packet) override {
    owner_.handler_(packet, [weak = weak_from_this()](std::string_view response) {
      if (const std::shared_ptr<Connection> self = weak.lock()) {
        (void)self->socket_->Send(response);  // the peer has a timeout
      }
    });
  }
  void OnPacketsClosed() override { owner_.connections_.erase(this); }

 private:
  PacketServer& owner_;
  std::unique_ptr<PacketSocket> socket_;
};

absl::StatusOr<std::unique_ptr<PacketServer>> PacketServer::Open(Loop& loop, const std::string& path, Handler handler) {
  std::unique_ptr<PacketServer> result(new PacketServer(std::move(handler)));
  PacketListener::Callbacks callbacks;
  callbacks.observer = [self = result.get()]() -> PacketObserver* {
    const auto connection = std::make_shared<Connection>(*self);
    self->connections_.emplace(connection.get(), connection);
    return self->accepted_ = connection.get();
  };
  callbacks.accepted = [self = result.get()](std::unique_ptr<PacketSocket> socket) {
    self->accepted_->Start(std::move(socket));
  };
  AURORA_ASSIGN_OR_RETURN(result->listener_, PacketListener::Open(loop, path, std::move(callbacks)));
  return result;
}

}  // namespace aurora::uv
