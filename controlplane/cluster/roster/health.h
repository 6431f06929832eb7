// Health: derives the status of each node from what this node has observed, and the content of cluster/status and
// cluster/nodes.
// Source: docs/internals/founding.md#status-of-a-node. Pure values. Guests speak gossip but are no Aurora nodes; they
// are listed and never counted.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "controlplane/cluster/roster/types.h"
#include "controlplane/faults/faults.h"

namespace aurora::roster {

// If gossip sees the node but its Control stream is missing for this long, the node is suspect.
inline constexpr Duration kStreamGrace = Duration::Seconds(10);
// How much later than the sender's interval a frame may arrive.
inline constexpr Duration kFrameSlack = Duration::Seconds(5);

enum class Status : uint8_t { kAlive, kSuspect, kFailed, kLeft };
std::string_view Name(Status status);

struct Evidence {
  bool linked = false;
  Instant link_changed;  // when the stream last went up or down; if there was none yet: since when the node is known
  bool heard = false;    // there was a stream since our start
  Instant last_frame;
  Duration interval = Duration::Seconds(30);
  GossipState gossip = GossipState::kUnknown;
  Instant gossip_since;
  bool other_uid = false;  // gossip sees another uid under this node id
};

// gossip \ stream |  up                                      |  down
// alive           |  alive                                   |  alive for kStreamGrace, then suspect
// suspect         |  suspect                                 |  suspect
// failed          |  suspect while frames still come (one    |  failed
//                 |  within interval + slack of it), or failed |
// left            |  left                                    |  left
// unknown         |  alive                                   |  suspect for 3 intervals (never heard: kStreamGrace),
//                 |                                          |  then failed
Status Judge(Instant now, const Evidence& evidence);
// Says in a few words why the node is not alive.
std::string_view Explain(const Evidence& evidence, Status status);

// One row of cluster/nodes.
struct NodeView {
  std::string node_id;
  std::string node_name;
  std::string region;
  std::string zone;
  Status status = Status::kAlive;
  std::string role;  // single | peer | leaf | witness | guest
  std::string data_plane;
  bool drained = false;
  bool cordoned = false;
  bool unready = false;
  std::string traffic_reason = {};  // why its /traffic returns 503
  std::string advertise_url;
  std::string gossip_addr;
  std::string sync_addr;
  int64_t last_heartbeat_ms = 0;  // 0: none yet
  int64_t lag_ms = 0;
  std::string version;
  // Not part of the API's answer:
  std::string uid;
  bool self = false;
  bool guest = false;
  bool allows_stand_in = false;
  bool had_data_plane = false;  // It has run since the node has connected.
  bool accepted = false;  // this node or another member has let it in; only then can it serve
  uint64_t load = 0;
  std::vector<std::string> gossip_keys;  // from the node's last heartbeat
};

struct LeafView {
  NodeView node;
  Duration timeout;
  faults::Faults problems;
  bool serves_stale = false;
};

// The content of cluster/status, except what comes from the configuration.
struct ClusterView {
  std::string cluster_id;  // empty: a fresh node
  std::string role;
  int node_count = 0;
  int healthy_count = 0;
  std::string state;  // healthy | degraded
  faults::Faults reasons;
  bool converged = true;
  int64_t max_lag_ms = 0;
  std::vector<NodeView> nodes;  // by node id
  std::vector<LeafView> leaves;  // those attached to this hub; they are in none of the fields above
};

// Distinct over all regions. A node that names only its region is in a zone of that name.
inline std::string ZoneIn(const std::string& region, const std::string& zone) {
  return zone.empty() || region.empty() ? region + zone : region + "/" + zone;
}

// The role that a node has by its settings alone, without an election.
std::string RoleOf(const NodeInfo& node);

// Returns the fault of a member whose control plane responds and whose data plane does not. One that has not run yet
// degrades nothing, because the two processes of a node start in any order.
std::optional<faults::Fault> DataPlaneFault(const NodeView& node);
// Adds that fault to the reasons, if it degrades the cluster.
void AddDataPlaneReason(const NodeView& node, ClusterView& view);

}  // namespace aurora::roster
