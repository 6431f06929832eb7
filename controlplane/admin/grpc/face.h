// GrpcFace: aurora.v1.AdminService over TCP, where the caller shows the token, and over the node's own unix socket,
// where the kernel names the caller's user.
// Source: proto/aurora/v1/admin.proto; docs/reference/admin-api.md. Thread: Open, Shutdown and destruction on one
// thread; each call occupies one of gRPC's own until it ends.
// Bounds: messages up to 4 MiB, headers 16 KiB, 100 calls a connection, five idle minutes. A wrong token is answered
// after kLoginDelay; at most kLoginsDelayed such answers wait.
// Errors of Open: InvalidArgument (socket path, certificate files), AlreadyExists names the taken port.
// Always: the unix socket serves only its owner and root (own_socket.h). TCP is served only if there is a master key.
// Renewed certificates serve later connections.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <unistd.h>

#include "controlplane/admin/grpc/call_counts.h"
#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/admin/handlers/token.h"
#include "controlplane/admin/login_throttle/login_watch.h"
#include "shared/base/status.h"
#include "shared/config/config.h"
#include "shared/config/openid/trusted_proxies.h"

namespace aurora::admin {

class GrpcFace {
 public:
  struct Clients {
    config::TrustedProxies trusted_proxies;
    bool record_addresses = true;  // in the audit log
  };

  struct Options {
    config::Admin admin;
    Handlers* handlers = nullptr;
    const TokenCheck* token = nullptr;
    CallCounts* counts = nullptr;
    logins::LoginWatch* logins = nullptr;  // makes addresses wait that send wrong tokens; null: none has to
    uid_t socket_owner = ::geteuid();  // the user who may use the socket besides root
    Clients clients = {};
  };

  static absl::StatusOr<std::unique_ptr<GrpcFace>> Open(const Options& options);
  // Shuts down at once if Shutdown was not called.
  ~GrpcFace();

  // 0 = no TCP server.
  uint16_t port() const;
  // Refuses new calls, waits up to `grace` for the running ones and cancels the rest. Blocks.
  void Shutdown(Duration grace);

 private:
  struct State;
  explicit GrpcFace(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace aurora::admin
