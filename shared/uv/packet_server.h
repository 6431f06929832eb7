// PacketServer: passes the packets of any number of local connections to one handler, which may respond later.
// Thread: the loop's. Errors: the response to a peer that has gone is dropped.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "shared/uv/packets.h"

namespace aurora::uv {

class PacketServer {
 public:
  using Send = std::function<void(std::string_view packet)>;  // may outlive the server
  using Handler = std::function<void(std::string_view packet, const Send& send)>;

  static absl::StatusOr<std::unique_ptr<PacketServer>> Open(Loop& loop, const std::string& path, Handler handler);

 private:
  class Connection;
  explicit PacketServer(Handler handler) : handler_(std::move(handler)) {}

  const Handler handler_;
  std::unique_ptr<PacketListener> listener_;
  std::map<const Connection*, std::shared_ptr<Connection>> connections_;
  Connection* accepted_ = nullptr;  // the latest
};

}  // namespace aurora::uv
