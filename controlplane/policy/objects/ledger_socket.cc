#include "controlplane/policy/objects/ledger_socket.h"

#include <utility>

namespace aurora::objects {

absl::StatusOr<std::unique_ptr<uv::PacketServer>> LedgerSocket::Open(uv::Loop& loop, const std::string& path,
                                                                     Handler handler) {
  const auto on_packet = [handler = std::move(handler)](std::string_view packet, const uv::PacketServer::Send& send) {
    if (v1::LedgerRequest request; request.ParseFromArray(packet.data(), static_cast<int>(packet.size()))) {
      handler(request, [send, number = request.number()](v1::LedgerResponse response) {
        response.set_number(number);
        send(response.SerializeAsString());
      });
    }
  };
  return uv::PacketServer::Open(loop, path, on_packet);
}

}  // namespace aurora::objects
