// ControlServer: SyncService on cluster.sync_bind_addr:sync_bind_port, with both methods. Source:
// proto/aurora/v1/sync.proto.
// Thread: Open, Shutdown and destruction on the control loop. Calls run on gRPC's threads and reach their acceptor
// through its mailbox.
// Bounds: Options::streams_max, 1 MiB a frame, 4 streams a connection. A connection without a stream is closed after
// 30 s. A ping every 10 s must be answered within 5 s.
// Errors of Open: AlreadyExists names the taken port (during a take-over the caller tries again); InvalidArgument.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "controlplane/cluster/transport/link.h"
#include "controlplane/cluster/transport/tls.h"
#include "shared/base/status.h"
#include "shared/config/hostport.h"
#include "shared/uv/mailbox.h"

namespace aurora::streams {

inline constexpr int kInboundStreamsMax = 64;

class ControlServer {
 public:
  struct Options {
    config::HostPort listen;
    std::shared_ptr<const ControlTls> tls;
    int streams_max = kInboundStreamsMax;  // of each kind
  };
  // The acceptors must outlive the server. Without `replicate` that method answers UNIMPLEMENTED.
  static absl::StatusOr<std::unique_ptr<ControlServer>> Open(const Options& options, StreamAcceptor& control,
                                                             ReplicateAcceptor* replicate = nullptr);
  // Call Links::Shutdown first. Streams that have not ended after kGrace are cancelled; the destructor blocks until
  // then.
  ~ControlServer();
  static constexpr Duration kGrace = Duration::Millis(300);

  uint16_t port() const;

 private:
  struct State;
  explicit ControlServer(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace aurora::streams
