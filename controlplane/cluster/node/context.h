// NodeContext: what all parts of ClusterImpl share: the settings, and the components that it has opened. A component is
// null until ClusterImpl::Open reaches it. Internal to controlplane/cluster/node.
// Thread: the control loop's. Errors: none.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "aurora/v1/reach.pb.h"
#include "controlplane/cluster/failover/failover.h"
#include "controlplane/cluster/node/cluster.h"
#include "controlplane/cluster/node/gossip_ring.h"
#include "controlplane/cluster/policy_sync/policy_sync.h"
#include "controlplane/cluster/roster/ready_nodes.h"
#include "controlplane/cluster/transport/links.h"
#include "controlplane/cluster/transport/server.h"
#include "controlplane/gossip/driver/gossip.h"

namespace aurora::cluster {

// Unix milliseconds.
int64_t WallMs();
bool IsWildcard(const std::string& host);
bool IsLeafPeer(const streams::PeerState& peer);
// Distinct over all regions. A node that names only its region is in a zone of that name.
inline std::string ZoneIn(const std::string& region, const std::string& zone) {
  return zone.empty() || region.empty() ? region + zone : region + "/" + zone;
}

struct NodeContext {
  explicit NodeContext(ClusterDeps given);

  // Logs an event and stores it.
  void TellAs(std::string_view severity, std::string_view type, const std::string& text);
  void Tell(bool warning, std::string_view type, const std::string& text) {
    TellAs(warning ? "warning" : "info", type, text);
  }
  // True if leadership has a meaning in this node's mode.
  bool Leads() const;
  // True if only one node at a time serves requests.
  bool Exclusive() const;
  std::string NodeIdOf(const election::Uid& uid) const;
  std::vector<std::string> LinkedUids() const;

  ClusterDeps deps;
  const config::Cluster& settings;
  const bool leaf_serves_stale;  // the settings let this node, as a leaf, keep serving without a hub
  GossipRing ring;
  std::string awaited_cluster;  // the cluster to which this node has yielded, until it has joined it
  std::function<void(v1::Heartbeat&)> add_to_heartbeat = [](v1::Heartbeat& /*heartbeat*/) {};
  failover::StandInView stand_in;
  v1::ReachState reach;  // as the data plane has last reported it
  std::unique_ptr<roster::Roster> roster;
  std::unique_ptr<failover::Failover> failover;
  std::unique_ptr<streams::Links> links;
  std::unique_ptr<sync::PolicySync> sync;
  std::unique_ptr<streams::ControlServer> server;
  std::unique_ptr<gossip::Gossip> gossip;
  bool leaving = false;
  std::vector<roster::ReadyNode> ready_sample;  // what this hub reports to its leaves
};

}  // namespace aurora::cluster
