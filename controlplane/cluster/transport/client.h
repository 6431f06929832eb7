// StreamClient: dials Control or Replicate streams, each on a channel of its own. Source: proto/aurora/v1/sync.proto.
// Thread: the control loop's. Calls run on gRPC's threads and reach the link's listener through the mailbox.
// Bounds: 1 MiB a message; a ping every 10 s must be answered within 5 s. Errors: every failure is reported through the
// link's OnClosed.
// Always: a dial tries once; Mesh decides when to dial again. Proxy settings in the environment are ignored.
#pragma once

#include <memory>
#include <string>

#include "controlplane/cluster/transport/link.h"
#include "controlplane/cluster/transport/tls.h"
#include "shared/uv/mailbox.h"

namespace aurora::streams {

inline constexpr Duration kClientGrace = Duration::Millis(300);

template <class F>
class StreamClient {
 public:
  // The mailbox must outlive the client.
  StreamClient(uv::Mailbox& mailbox, std::shared_ptr<const ControlTls> tls);
  // Waits until no call is left. Calls that have not ended after kClientGrace are cancelled.
  ~StreamClient();

  // `address`: "host:port" with a numeric address or a name. No callback runs before this returns.
  std::shared_ptr<BasicLink<F>> Dial(const std::string& address, BasicListener<F>* listener);

 private:
  struct Calls;
  uv::Mailbox& mailbox_;
  const std::shared_ptr<const ControlTls> tls_;
  const std::shared_ptr<Calls> calls_;
};

extern template class StreamClient<ControlFrames>;
extern template class StreamClient<ReplicateFrames>;

}  // namespace aurora::streams
