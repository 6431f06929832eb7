// Server: a process's end of the private channel. It passes each call to the handler of its service.
// Thread: the loop's, also for a Reply, which may be called later and may outlive the server. Bounds: kMessageBytesMax.
// Errors: a call to an unknown service fails. The result for a caller that has gone is dropped.
// Always: only the process's user and root can connect. A call whose deadline has passed is not started.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "shared/channel/service.h"
#include "shared/uv/packets.h"

namespace aurora::channel {

class Connection;
struct Message;

class Server {
 public:
  using Handler = std::function<void(const std::string& request, const Reply& reply)>;

  explicit Server(uv::Loop& loop) : loop_(loop) {}
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  void Serve(Service service, Handler handler) { handlers_[service] = std::move(handler); }
  // Requires: this process holds its lock on the role page, because an existing socket is replaced.
  absl::Status Listen(const std::string& path);

 private:
  void OnCall(uint64_t connection, const Message& call);

  uv::Loop& loop_;
  std::map<Service, Handler> handlers_;
  std::unique_ptr<uv::PacketListener> listener_;
  std::map<uint64_t, std::shared_ptr<Connection>> connections_;  // by number
  uint64_t accepted_ = 0;
};

}  // namespace aurora::channel
