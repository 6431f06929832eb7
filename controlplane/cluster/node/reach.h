// ReachLink: carries the reports of which providers each node reaches between the heartbeats and this node's data
// plane, shows their findings in the status, and hands the lease over when the data plane names a successor.
// Source: docs/protocols/reach.md. Thread: the control loop's.
// Errors: a data plane that is down, frozen or older has no report, so no peer sends it requests.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "aurora/v1/admin.pb.h"
#include "aurora/v1/reach.pb.h"
#include "controlplane/cluster/node/context.h"
#include "controlplane/cluster/node/role.h"
#include "controlplane/cluster/node/stand_in_driver.h"
#include "shared/channel/client.h"
#include "shared/uv/timer.h"

namespace aurora::cluster {

class ReachLink {
 public:
  ReachLink(NodeContext& node, const HubRole& role, StandInDriver& stand_in);

  // Call this when a heartbeat has arrived or a stream has ended, and every second.
  void Review();

 private:
  void Run();
  bool DataPlaneRuns() const;
  std::map<std::string, v1::ReachPeer> Peers() const;
  void Call();
  void OnResult(const channel::Result& result);
  void Announce(v1::ReachState state);
  void MoveLease();

  NodeContext& node_;
  const HubRole& role_;
  StandInDriver& stand_in_;
  channel::Client client_;
  uv::Timer timer_;
  std::map<std::string, std::string> sent_;  // the encoded peers that the data plane has, by node id
  uint64_t call_ = 0;                        // the latest one
  Instant next_move_;
};

// Adds the findings of all nodes that this one knows.
void AddProviderFindings(const NodeContext& node, const HubRole& role, v1::GetClusterStatusResponse& status);

}  // namespace aurora::cluster
