// Roster, admission: judges each Hello, and reports a complaint about a peer at most once in a while.
#include <algorithm>
#include <cstdlib>

#include "controlplane/cluster/roster/roster.h"
#include "controlplane/cluster/roster/versions.h"

namespace aurora::roster {
namespace {

std::string Range(uint32_t low, uint32_t high) {
  return std::to_string(low) + (low == high ? "" : "-" + std::to_string(high));
}

std::string Quoted(std::string_view text) { return text.empty() ? "none" : "\"" + std::string(text) + "\""; }

}  // namespace

Admission Roster::OnHello(Instant now, int64_t wall_ms, const PeerHello& hello, Outbox& out) {
  Admission answer = Judge(now, hello);
  if (answer.ok()) {
    answer.warning = Warnings(wall_ms, hello);
  } else {
    if (answer.reason == Refuse::kUnproven) {
      NoteStranger(hello.node);
      if (join_refusal_.empty() && !hello.cluster_id.empty()) {  // what a member says of it is more exact
        join_refusal_ = answer.message;
      }
    } else if (!hello.cluster_id.empty()) {
      NoteInitialised(now, answer.reason, answer.message);
    }
    const bool is_old_newcomer = hello.cluster_id.empty() && IsTooOld(hello.node.version);
    if (answer.reason == Refuse::kFull || is_old_newcomer) {
      NoteStranger(hello.node);
    }
    complaints_.Report(now, answer.reason, hello.node.node_id, hello.node.uid, "rejected: " + answer.message, out);
  }
  return answer;
}

// No node stores all members: hubs do not store leaves, nor leaves hubs, and a hub may have joined while this one was
// down. Those are known by their cluster id. A leaf talks only to hubs that it has chosen.
bool Roster::IsPresentMember(const PeerHello& hello) const {
  const auto at = peers_.find(hello.node.node_id);
  if (at != peers_.end() && at->second.known && at->second.node.uid == hello.node.uid) {
    return true;
  }
  const bool has_same_cluster = !hello.cluster_id.empty() && hello.cluster_id == cluster_id();
  return has_same_cluster && (!hello.may_have_guessed || self_.leaf());
}

// Gossip may see the node. It is listed as a guest then, and neither counted nor dialled.
void Roster::NoteStranger(const NodeInfo& node) {
  const auto at = peers_.find(node.node_id);
  if (at == peers_.end()) {
    std::string uid = node.uid.substr(0, kTextMax);
    std::erase(early_rejections_, uid);
    early_rejections_.push_back(std::move(uid));
    if (early_rejections_.size() > kTrackedMax) {
      early_rejections_.pop_front();
    }
  } else if (!at->second.known) {
    at->second.refused = true;
    at->second.guest = true;
    at->second.redial = false;
  }
}

// A node without a cluster that shares no secret with this member is a guest, whichever of them noticed it. It no
// longer dials this node, so this node keeps dialling it.
void Roster::NoteRejectedByStranger(const std::string& node_id) {
  const auto at = peers_.find(node_id);
  if (at != peers_.end() && !at->second.known && !at->second.guest && at->second.gossip_cluster.empty()) {
    at->second.refused = true;
    at->second.guest = true;
    at->second.redial = true;
  }
}

Admission Roster::Judge(Instant now, const PeerHello& hello) const {
  const NodeInfo& node = hello.node;
  if (node.uid.empty() || node.node_id.empty() || node.node_id.size() > kTextMax) {
    return {Refuse::kBadFrame, "Hello without a node uid or node id", ""};
  }
  if (!hello.dialled_node_id.empty() && hello.dialled_node_id != self_.node_id) {
    return {Refuse::kWrongNode, "this is node " + self_.node_id, ""};
  }
  if (IsTooOld(node.version)) {
    return {Refuse::kProtocolVersion, WhyTooOld(node.node_id + " (" + node.version.substr(0, kTextMax) + ")"), ""};
  }
  if (node.protocol_max < self_.protocol_min || node.protocol_min > self_.protocol_max) {
    return {Refuse::kProtocolVersion,
            node.node_id + " (" + node.version + ") speaks control protocol " +
                Range(node.protocol_min, node.protocol_max) + ", " + self_.node_id + " (" + self_.version + ") " +
                Range(self_.protocol_min, self_.protocol_max) + ": upgrade the older one",
            ""};
  }
  if (node.label != self_.label) {
    return {Refuse::kLabel,
            "cluster.label is " + Quoted(node.label) + " on " + node.node_id + " and " + Quoted(self_.label) + " on " +
                self_.node_id + ": set the same one on every node",
            ""};
  }
  if (!hello.cluster_id.empty() && !cluster_id().empty() && hello.cluster_id != cluster_id()) {
    return {Refuse::kForeignCluster,
            node.node_id + " belongs to cluster " + hello.cluster_id + ", " + self_.node_id + " to " + cluster_id() +
                ": clusters never merge; to move a node, wipe its state directory",
            ""};
  }
  const std::string& awaited = config_.awaited_cluster;
  if (!awaited.empty() && !hello.cluster_id.empty() && hello.cluster_id != awaited) {
    return {Refuse::kForeignCluster,
            node.node_id + " belongs to cluster " + hello.cluster_id + ", and " + self_.node_id + " joins " + awaited,
            ""};
  }
  if (!hello.closed.empty() && !IsPresentMember(hello)) {
    return {Refuse::kUnproven, hello.closed, ""};
  }
  if (!hello.proven && !hello.unproven.empty()) {
    return {Refuse::kUnproven, hello.unproven, ""};
  }
  return JudgeIdentity(now, node);
}

Admission Roster::JudgeIdentity(Instant now, const NodeInfo& node) const {
  if (node.uid == self_.uid) {
    return {Refuse::kDuplicateNodeId,
            node.node_id + " has the node uid of " + self_.node_id + ": a copied state directory; remove its "
            "election.db", ""};
  }
  if (node.node_id == self_.node_id) {
    return {Refuse::kDuplicateNodeId,
            "cluster.node_id " + node.node_id + " is taken: another node (uid " + self_.uid + ") is using it", ""};
  }
  const auto at = peers_.find(node.node_id);
  const bool known = at != peers_.end() && at->second.known;
  if (known && at->second.node.uid != node.uid) {
    const Peer& old = at->second;
    const bool former = std::find(old.former_uids.begin(), old.former_uids.end(), node.uid) != old.former_uids.end();
    // The stream of a dead node may stay open, but it carries no frames, and gossip already sees the new uid.
    const bool stream_is_dead = old.gossip_uid == node.uid && now > old.last_frame + old.interval + kFrameSlack;
    if ((old.linked && !stream_is_dead) || (former && founding_.fresh())) {
      return {Refuse::kDuplicateNodeId,
              "cluster.node_id " + node.node_id + " is taken: another node (uid " + old.node.uid + ") is using it",
              ""};
    }
  }
  for (const auto& [id, peer] : peers_) {
    if (id != node.node_id && peer.linked && peer.node.uid == node.uid) {
      return {Refuse::kDuplicateNodeId,
              "node uid " + node.uid + " is in use by " + id + ": a copied state directory; remove its election.db",
              ""};
    }
  }
  if (node.leaf() && self_.leaf()) {
    return {Refuse::kNotLinked, node.node_id + " and " + self_.node_id + " are both leaves", ""};
  }
  if (node.leaf() && !(known && at->second.node.leaf()) && LeafCount() >= config_.leaves_max) {
    return {Refuse::kFull,
            self_.node_id + " has " + std::to_string(config_.leaves_max) + " leaves, the most for one hub: add hubs",
            ""};
  }
  if (!node.leaf() && !known && !HasRoom()) {
    return {Refuse::kFull,
            "the cluster has " + std::to_string(config_.nodes_max) + " nodes, the maximum: remove one first", ""};
  }
  return {};
}

size_t Roster::MemberCount() const {
  return 1 + static_cast<size_t>(std::count_if(peers_.begin(), peers_.end(), [&](const auto& entry) {
           return entry.second.known && IsMember(entry.second) && entry.second.status != Status::kLeft;
         }));
}

size_t Roster::LeafCount() const {
  return static_cast<size_t>(
      std::count_if(peers_.begin(), peers_.end(), [](const auto& entry) { return entry.second.node.leaf(); }));
}

bool Roster::HasRoom() const { return MemberCount() < config_.nodes_max || LongestFailed() != nullptr; }

bool Roster::FailedEarlier(const Peer* a, const Peer* b) {
  return std::pair(a->link_changed, a->last_seen_ms) < std::pair(b->link_changed, b->last_seen_ms);
}

const Roster::Peer* Roster::LongestFailed() const {
  const Peer* longest = nullptr;
  for (const auto& [id, peer] : peers_) {
    const bool failed = peer.known && IsMember(peer) && !peer.linked && peer.status == Status::kFailed;
    if (failed && (longest == nullptr || FailedEarlier(&peer, longest))) {
      longest = &peer;
    }
  }
  return longest;
}

// In a full cluster a newcomer takes the place of the member that failed first. If that one returns, it is a newcomer.
void Roster::MakeRoom(const NodeInfo& newcomer, Outbox& out) {
  const auto at = peers_.find(newcomer.node_id);
  const Peer* failed = LongestFailed();
  if (newcomer.leaf() || (at != peers_.end() && at->second.known) || MemberCount() < config_.nodes_max ||
      failed == nullptr) {
    return;
  }
  Emit(out, Event::Kind::kNodeForgotten, true, *failed,
       failed->node.node_id + " was removed from the member list: it has failed, and " + newcomer.node_id +
           " needs its slot");
  peers_.erase(std::string(failed->node.node_id));
}

std::string Roster::Warnings(int64_t wall_ms, const PeerHello& hello) const {
  std::string text;
  if (KeysDiffer(hello.node, self_)) {
    text = "AURORA_ENCRYPTION_KEY differs from that of " + hello.node.node_id;
  }
  const int64_t skew = hello.wall_ms - wall_ms;
  if (std::llabs(skew) > config_.clock_skew_max.millis()) {
    text += (text.empty() ? "" : "; ") + std::string("the clock of ") + hello.node.node_id + " is " +
            std::to_string(skew / 1000) + " s off";
  }
  return text;
}

void Roster::OnRefused(Instant now, const Refusal& refusal, Outbox& out) {
  if ((refusal.reason == Refuse::kUnproven || refusal.reason == Refuse::kFull) && founding_.fresh()) {
    const std::string why = refusal.message.substr(0, kTextMax * 2);
    if (const auto peer = peers_.find(refusal.node_id); peer != peers_.end()) {
      peer->second.refusal = why;
    }
    founding_.OnInitialisedSeen(now, why);
    join_refusal_ = why;
  }
  if (refusal.reason == Refuse::kUnproven && !founding_.fresh()) {
    NoteRejectedByStranger(refusal.node_id);
  }
  NoteInitialised(now, refusal.reason, refusal.message.substr(0, kTextMax * 2));
  std::string text = "rejected by " + (refusal.node_id.empty() ? refusal.address : refusal.node_id) + ": " +
                     refusal.message.substr(0, kTextMax * 2);
  complaints_.Report(now, refusal.reason, refusal.node_id.empty() ? refusal.address : refusal.node_id, refusal.uid,
                     std::move(text), out);
}

void Roster::OnGossipForeign(Instant now, std::string_view node_id, std::string_view detail, Outbox& out) {
  complaints_.Report(now, Refuse::kForeignCluster, node_id, "",
                     "gossip found " + std::string(node_id.substr(0, kTextMax)) +
                         " of another cluster: " + std::string(detail.substr(0, kTextMax)) +
                         "; clusters never merge: correct cluster.seed_nodes, or wipe the state directory of the node "
                         "that is to move",
                     out);
}

}  // namespace aurora::roster
