// Roster: who belongs to this cluster. It judges who may connect, founds or joins a cluster (founding.h), combines
// Control streams and gossip into one status for each node (health.h), and decides what to store, send, dial and
// report. Source: docs/internals/founding.md.
//
// A pure core: the driver passes in events and both clocks, and carries out the Outbox. Ask NextDeadline() again after
// every call.
// Thread: one owner. Units: `now` is monotonic, `wall_ms` is Unix milliseconds. Bounds: types.h. Errors: none; longer
// input of peers is cut.
// Always: at most one live uid for each node id. A peer of another cluster is never a member. Nothing of a founding
// record is announced before it is stored.
//
// Streams: OnHello only judges. A peer is connected from OnLinkUp to OnLinkClosed. OnLinkUp may come again for another
// stream or Hello of the same uid.
//
// Leaves (docs/internals/hubs.md): a hub tracks a leaf, and a leaf a hub, only while they are connected. The roster
// neither dials nor stores such a peer, and a leaf takes no part in founding.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "controlplane/cluster/roster/complaints.h"
#include "controlplane/cluster/roster/health.h"
#include "controlplane/cluster/roster/outbox.h"
#include "controlplane/cluster/roster/types.h"

namespace aurora::roster {

// After its start, a node forgets no other node for this long, so that all have time to appear.
inline constexpr Duration kForgetGrace = Duration::Seconds(600);

struct RosterConfig {
  uint32_t bootstrap_expect = 0;
  Duration heartbeat_interval = Duration::Seconds(30);
  Duration bootstrap_wait = FoundingConfig().settle;
  size_t nodes_max = kNodesMax;
  size_t leaves_max = 0;
  Duration clock_skew_max = Duration::Seconds(60);
  Duration failed_memory = Duration::Seconds(24 * 3600);
  Duration left_memory = Duration::Seconds(3600);
  // The same complaint about the same peer becomes an event again after this time.
  Duration repeat_after = Duration::Seconds(600);
  // If it is set, a fresh node joins only the cluster with this id, and bootstraps none.
  std::string awaited_cluster;
  bool has_yielded = true;  // That is why it awaits the cluster. Otherwise its bucket names it.
  bool has_bucket = false;  // Silent nodes are then removed without an operator.
};

// What the status reports beyond the roster's own observations.
struct Diagnosis {
  faults::Faults reasons;
  // The ids of the nodes whose absence these reasons explain. They are not reported as unreachable.
  std::vector<std::string> explained;

  // Adds the reason, unless an earlier one explains the absence of that node.
  void ExplainOnce(const std::string& node_id, faults::Code code, std::string reason);
};

// The state of this node that changes at run time and is sent in heartbeats.
struct LocalState {
  std::string data_plane = "down";
  bool drained = false;
  bool cordoned = false;
  bool unready = false;
  std::string traffic_reason = {};
  uint64_t load = 0;
  int64_t lag_ms = 0;
  std::vector<std::string> gossip_keys;
  std::string problem;  // why this node cannot do its job; empty: it can
};

// The peer refused us, by its answer or in a Bye.
struct Refusal {
  Refuse reason = Refuse::kNone;
  std::string node_id;  // may be empty if it is unknown
  std::string uid;
  std::string address;
  std::string message;
};

// The record as one text, without times. If the text is unchanged there is nothing to store.
std::string Short(const RosterRecord& record);

enum class RemoveResult : uint8_t { kRemoved, kUnknown, kIsSelf, kStillHere };

class Roster {
 public:
  Roster(Instant now, int64_t wall_ms, RosterConfig config, NodeInfo self, FoundingRecord founding,
         RosterRecord roster, uint64_t seed);

  Admission OnHello(Instant now, int64_t wall_ms, const PeerHello& hello, Outbox& out);
  void OnLinkUp(Instant now, int64_t wall_ms, const PeerHello& hello, Outbox& out);
  void OnHeartbeat(Instant now, int64_t wall_ms, std::string_view uid, const PeerHeartbeat& heartbeat, Outbox& out);
  void OnLinkClosed(Instant now, int64_t wall_ms, std::string_view uid, bool leaving, Outbox& out);
  void OnRefused(Instant now, const Refusal& refusal, Outbox& out);
  void OnGossip(Instant now, int64_t wall_ms, const GossipNews& news, Outbox& out);
  // Gossip itself refused a peer of another cluster.
  void OnGossipForeign(Instant now, std::string_view node_id, std::string_view detail, Outbox& out);
  void OnSeed(Instant now, int64_t wall_ms, const SeedFacts& facts, Outbox& out);
  // Makes a fresh node the first member of the cluster that it awaits, unless it joins one of its members first.
  void ContinueAwaitedCluster(Instant now, int64_t wall_ms, Outbox& out);
  void OnFoundingStored(Instant now, int64_t wall_ms, bool ok, Outbox& out);
  void SetLocal(Instant now, int64_t wall_ms, LocalState local, Outbox& out);
  void SetDiagnosis(Diagnosis diagnosis) { diagnosis_ = std::move(diagnosis); }
  // Makes this node a leaf, or with 0 a hub, and forgets all peers. Close their streams first.
  void SetLeafTimeout(Duration timeout);
  // Forgets a node that failed or left, here and, through heartbeats, on every member.
  RemoveResult Remove(Instant now, int64_t wall_ms, std::string_view node_id, Outbox& out);
  // The same for a node that only the directory of leaves or the list of former members knows.
  void RemoveLeaf(Instant now, const RemovedNode& leaf, Outbox& out);
  void Tick(Instant now, int64_t wall_ms, Outbox& out);
  Instant NextDeadline() const;

  // Our own heartbeat; the caller fills in wall_ms.
  PeerHeartbeat Heartbeat() const;
  // The stored roster and the nodes that gossip sees, sorted by node id, without nodes that have left.
  std::vector<DialTarget> Targets() const;
  ClusterView View(Instant now) const;
  const NodeInfo& self() const { return self_; }
  const std::string& cluster_id() const { return founding_.durable().cluster_id; }
  // The founders of this cluster, if this node is one of them; otherwise empty.
  const std::vector<Founder>& founders() const { return founding_.durable().founders; }
  // A bootstrap proposal names this node, so the other founders wait for it.
  bool founding() const { return founding_.durable().proposal.has_value(); }
  size_t tracked() const { return peers_.size(); }

 private:
  struct Peer {
    NodeInfo node;
    std::string cluster_id;
    bool known = false;  // there was a Hello, since our start or before
    bool guest = false;
    bool linked = false;
    bool heard = false;
    Instant link_changed;
    Instant last_frame;
    Duration interval = Duration::Seconds(30);
    std::optional<PeerHeartbeat> heartbeat;
    int64_t last_heartbeat_ms = 0;
    int64_t last_seen_ms = 0;
    int64_t skew_ms = 0;
    bool refused = false;  // it could not prove that it belongs here, or found no room; it is no member until then
    bool redial = false;   // it rejected this node, and no longer dials it
    std::string refusal;   // why the peer refuses this fresh node for want of a proof or of room
    GossipState gossip = GossipState::kUnknown;
    Instant gossip_since;
    std::string gossip_uid;
    std::string gossip_cluster;
    std::string gossip_addr;
    std::string gossip_sync_addr;
    std::vector<std::string> former_uids;
    Status status = Status::kSuspect;  // as of the last Review
    // the last reported end of the node; kAlive: none was reported since it came back
    Status ended = Status::kAlive;
    bool key_differs = false;
    bool ring_differs = false;
    bool mode_differs = false;
    bool clock_off = false;
    bool had_data_plane = false;  // since its stream came up
  };
  using Peers = std::map<std::string, Peer, std::less<>>;  // by node id

  // admission.cc
  Admission Judge(Instant now, const PeerHello& hello) const;
  bool IsPresentMember(const PeerHello& hello) const;
  void NoteStranger(const NodeInfo& node);
  void NoteRejectedByStranger(const std::string& node_id);
  Admission JudgeIdentity(Instant now, const NodeInfo& node) const;
  size_t MemberCount() const;
  size_t LeafCount() const;
  bool HasRoom() const;
  static bool FailedEarlier(const Peer* a, const Peer* b);
  const Peer* LongestFailed() const;
  void MakeRoom(const NodeInfo& newcomer, Outbox& out);
  std::string Warnings(int64_t wall_ms, const PeerHello& hello) const;

  // roster.cc
  Peer* FindUid(std::string_view uid);
  Peer* Slot(Instant now, std::string_view node_id, bool leaf);
  bool Ignores(Instant now, int64_t wall_ms, const GossipNews& news, Outbox& out);
  void Supersede(Instant now, Peer& peer, const PeerHello& hello, Outbox& out);
  void DropRenamed(Instant now, const NodeInfo& node, Outbox& out);
  bool DropForeign(Instant now, const Peer& peer, Outbox& out);
  void MergeRemoved(const std::vector<RemovedNode>& removed, int64_t wall_ms, Outbox& out);
  void TellFounding(Instant now, const Peer& peer);
  void NoteInitialised(Instant now, Refuse reason, std::string_view text);
  void StepFounding(Instant now, Outbox& out);
  void Settle(Instant now, int64_t wall_ms, Outbox& out);

  // review.cc
  Evidence EvidenceOf(const Peer& peer) const;
  bool IsMember(const Peer& peer) const;
  void Review(Instant now, int64_t wall_ms, Outbox& out);
  void ReviewStatus(Instant now, Peer& peer, Outbox& out);
  void ReviewSettings(Peer& peer, Outbox& out);
  bool Forgettable(int64_t wall_ms, const Peer& peer) const;
  RosterRecord Record() const;
  std::string RingDifference(const Peer& peer) const;
  void AddProblems(const Peer& peer, faults::Faults& problems) const;
  void AddReasons(Instant now, ClusterView& view) const;
  NodeView ViewOf(Instant now, const Peer& peer) const;
  void Emit(Outbox& out, Event::Kind kind, bool warning, const Peer& peer, std::string text) const;

  const Instant started_;
  const RosterConfig config_;
  NodeInfo self_;
  Founding founding_;
  LocalState local_;
  Diagnosis diagnosis_;
  Peers peers_;
  std::vector<RemovedNode> removed_;
  Complaints complaints_{config_.repeat_after};
  std::deque<std::string> early_rejections_;  // uids of nodes that were rejected before gossip reported them
  std::string join_refusal_;  // why this node, while fresh, and a cluster did not take each other's proof
  bool persist_failed_ = false;
  bool had_data_plane_ = false;
  // The values last put into an Outbox.
  std::optional<PeerHeartbeat> told_;
  std::vector<DialTarget> told_targets_;
  std::string stored_;  // Short() of the stored record
  Instant next_review_;
  int64_t reviewed_ms_ = 0;
};

}  // namespace aurora::roster
