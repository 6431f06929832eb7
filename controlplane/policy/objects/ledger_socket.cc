#include "controlplane/policy/objects/ledger_socket.h"

#include <utility>

#include "shared/base/status.h"

namespace aurora::objects {

class LedgerSocket::Connection final : public uv::PacketObserver, public std::enable_shared_from_this<Connection> {
 public:
  explicit Connection(LedgerSocket& owner) : owner_(owner) {}
  void Start(std::unique_ptr<uv::PacketSocket> socket) { socket_ = std::move(socket); }

  void OnPacket(std::string_view packet) override {
    v1::LedgerRequest request;
    if (!request.ParseFromArray(packet.data(), static_cast<int>(packet.size()))) {
      return;
    }
    owner_.handler_(request, [weak = weak_from_this(), number = request.number()](v1::LedgerResponse response) {
      if (const std::shared_ptr<Connection> self = weak.lock()) {
        response.set_number(number);
        (void)self->socket_->Send(response.SerializeAsString());  // the data plane has a timeout
      }
    });
  }
  void OnPacketsClosed() override { owner_.connections_.erase(this); }

 private:
  LedgerSocket& owner_;
  std::unique_ptr<uv::PacketSocket> socket_;
};

LedgerSocket::~LedgerSocket() = default;

absl::StatusOr<std::unique_ptr<LedgerSocket>> LedgerSocket::Open(uv::Loop& loop, const std::string& path,
                                                                 Handler handler) {
  std::unique_ptr<LedgerSocket> result(new LedgerSocket(std::move(handler)));
  uv::PacketListener::Callbacks callbacks;
  callbacks.observer = [self = result.get()]() -> uv::PacketObserver* {
    const auto connection = std::make_shared<Connection>(*self);
    self->connections_.emplace(connection.get(), connection);
    return self->accepted_ = connection.get();
  };
  callbacks.accepted = [self = result.get()](std::unique_ptr<uv::PacketSocket> socket) {
    self->accepted_->Start(std::move(socket));
  };
  AURORA_ASSIGN_OR_RETURN(result->listener_, uv::PacketListener::Open(loop, path, std::move(callbacks)));
  return result;
}

}  // namespace aurora::objects
