// RestoredRelay: carries the fingerprints of restored secrets between data planes. It keeps nothing.
// Source: proto/aurora/v1/restored.proto. Thread: the control loop.
// Errors: a node that is down is missing from the responses.
#pragma once

#include <string>

#include "controlplane/peers/dispatcher.h"
#include "controlplane/peers/peers.h"
#include "shared/channel/client.h"
#include "shared/channel/server.h"
#include "shared/uv/mailbox.h"

namespace aurora::node {

class RestoredRelay {
 public:
  RestoredRelay(uv::Loop& loop, uv::Mailbox& mailbox, const std::string& runtime_dir);

  // `cluster` is null while clustering is off.
  void Start(peers::Peers* cluster, channel::Server& channel, peers::Dispatcher& calls);

 private:
  uv::Mailbox& mailbox_;
  channel::Client data_plane_;
};

}  // namespace aurora::node
