// Input and output values of the roster, without protobuf. The driver converts them from and to the messages of the
// Control stream (proto/aurora/v1/sync.proto).
// Units: *_ms are Unix milliseconds of a wall clock, Instant is monotonic. Bounds: Cut() shortens the input of peers;
// nothing longer is kept.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "controlplane/cluster/roster/founding.h"
#include "shared/base/time.h"

namespace aurora::roster {

inline constexpr size_t kNodesMax = 16;      // hubs, including this node; see RosterConfig::nodes_max
inline constexpr size_t kTrackedMax = 64;    // entries, including guests and strangers, besides attached leaves
inline constexpr size_t kTextMax = 255;      // bytes of any text from a peer
inline constexpr size_t kKeysMax = 16;       // gossip key fingerprints of one node
inline constexpr size_t kRemovedMax = 64;    // removals that are remembered
inline constexpr int64_t kRemovedKeptMs = 24LL * 3600 * 1000;
inline constexpr size_t kFormerMax = 4;      // earlier uids remembered for one node

// Why a peer is refused. The numbers are those of Bye.Reason in the protocol.
enum class Refuse : uint8_t {
  kNone = 0,
  kForeignCluster = 2,
  kProtocolVersion = 3,
  kDuplicateNodeId = 4,
  kLabel = 5,
  kFull = 6,
  kLeaving = 8,
  kBadFrame = 9,
  kWrongNode = 10,
  kNotLinked = 13,
  kUnproven = 14,
};

// A node as its Hello describes it; also used for this node.
struct NodeInfo {
  std::string uid;
  std::string node_id;
  std::string node_name;
  std::string region;
  std::string zone;
  std::string version;
  std::string failover_mode = "single_node";  // single_node | active_passive | active_active
  std::string cluster_role = "member";        // member | witness
  std::string advertise_url;
  std::string gossip_addr;
  std::string sync_addr;
  std::string label;
  std::string key_fingerprint;  // fingerprint of the key that encrypts credentials; empty: none
  std::string previous_key_fingerprint;  // fingerprint of the previous key, which is still used to decrypt; empty: none
  uint32_t protocol_min = 1;
  uint32_t protocol_max = 1;
  uint32_t schema_min = 1;
  uint32_t schema_max = 1;
  uint64_t epoch = 0;
  Duration leaf_timeout;  // of a leaf; 0: the node is a hub
  bool serves_stale = false;  // as a leaf it keeps serving after its timeout
  bool allows_stand_in = false;

  bool leaf() const { return leaf_timeout > Duration(); }
  bool operator==(const NodeInfo&) const = default;
};

// True if one of the nodes encrypts with a key that the other cannot decrypt.
bool KeysDiffer(const NodeInfo& a, const NodeInfo& b);

struct PeerHello {
  NodeInfo node;
  std::string cluster_id;
  std::string dialled_node_id;
  bool proven = true;    // the peer has proved that it shares a secret with this node
  std::string unproven;  // why it must prove that, and what to do; empty: it need not
  int64_t wall_ms = 0;
  Duration heartbeat_interval = Duration::Seconds(30);
  std::string closed = {};        // why this node keeps only its present members; empty: it admits new ones
  bool may_have_guessed = false;  // it has proved only a weak secret, although members have a better one
};

struct RosterEntry {
  std::string uid;
  std::string node_id;
  std::string sync_addr;
  std::string gossip_addr;
  bool operator==(const RosterEntry&) const = default;
};

// A node that was removed, by an operator or for its silence. Members forget it unless they have heard from it since.
struct RemovedNode {
  std::string uid;
  std::string node_id;
  int64_t at_ms = 0;
  bool operator==(const RemovedNode&) const = default;
};

struct PeerHeartbeat {
  int64_t wall_ms = 0;
  std::string role;                // single | peer | witness
  std::string data_plane = "down"; // up | down | draining
  bool drained = false;            // the node does not lead until an operator allows it again or it restarts
  bool cordoned = false;           // the node takes traffic only while no other node serves
  bool unready = false;            // its /readyz returns 503
  uint64_t load = 0;
  int64_t lag_ms = 0;
  std::string cluster_id;
  uint32_t expect = 0;
  std::optional<Proposal> proposal;
  std::vector<std::string> gossip_keys;  // fingerprints, the primary key first
  std::vector<RosterEntry> roster;       // the nodes to which the sender has a stream
  std::vector<RemovedNode> removed;
  std::string problem;  // why the sender cannot do its job; empty: it can
  std::string traffic_reason = {};  // why its /traffic returns 503
  bool operator==(const PeerHeartbeat&) const = default;
};

enum class GossipState : uint8_t { kUnknown, kAlive, kSuspect, kFailed, kLeft };

// A change in gossip's view of a node. uid, cluster_id and addresses come from its meta and are empty for a guest.
struct GossipNews {
  std::string node_id;
  GossipState state = GossipState::kUnknown;  // kUnknown: gossip has forgotten the node
  bool guest = false;
  std::string uid;
  std::string cluster_id;
  std::string gossip_addr;
  std::string sync_addr;
  bool leaf = false;
};

// The data about a member that election.db keeps.
struct KnownPeer {
  NodeInfo node;
  int64_t last_seen_ms = 0;
  bool left = false;
  std::vector<std::string> former_uids;
};

struct RosterRecord {
  std::vector<KnownPeer> peers;
  std::vector<RemovedNode> removed;
};

struct Admission {
  Refuse reason = Refuse::kNone;
  std::string message;
  std::string warning;  // the peer is accepted, but something is wrong
  bool ok() const { return reason == Refuse::kNone; }
};

struct DialTarget {
  std::string node_id;
  std::string uid;  // may be empty
  std::string address;
  bool operator==(const DialTarget&) const = default;
};

void Cut(NodeInfo& node);
void Cut(PeerHeartbeat& heartbeat);

}  // namespace aurora::roster
