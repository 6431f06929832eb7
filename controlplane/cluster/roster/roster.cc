#include "controlplane/cluster/roster/roster.h"

#include <algorithm>
#include <utility>

namespace aurora::roster {
namespace {

constexpr int64_t kFutureMs = 5LL * 60 * 1000;

FoundingConfig FoundingOf(const RosterConfig& config, const NodeInfo& self) {
  FoundingConfig out;
  out.uid = self.uid;
  out.node_id = self.node_id;
  out.expect = config.bootstrap_expect;
  out.peers_max = kTrackedMax;
  out.settle = config.bootstrap_wait;
  return out;
}

}  // namespace

Roster::Roster(Instant now, int64_t wall_ms, RosterConfig config, NodeInfo self, FoundingRecord founding,
               RosterRecord roster, uint64_t seed)
    : started_(now),
      config_(std::move(config)),
      self_(std::move(self)),
      founding_(now, FoundingOf(config_, self_), std::move(founding), seed),
      next_review_(now) {
  if (founding_.fresh() || self_.leaf()) {
    return;  // this node has no cluster, so it has no members; a leaf learns its hubs from gossip
  }
  for (KnownPeer& known : roster.peers) {
    if (known.node.node_id == self_.node_id || known.node.uid == self_.uid || peers_.size() >= kTrackedMax) {
      continue;
    }
    Peer& peer = peers_[known.node.node_id];
    peer.node = std::move(known.node);
    peer.cluster_id = cluster_id();
    peer.known = true;
    peer.link_changed = now;
    peer.gossip = known.left ? GossipState::kLeft : GossipState::kUnknown;
    peer.gossip_since = now;
    peer.status = known.left ? Status::kLeft : Status::kSuspect;
    peer.ended = known.left ? Status::kLeft : Status::kAlive;
    peer.last_seen_ms = std::min(known.last_seen_ms, wall_ms);
    peer.former_uids = std::move(known.former_uids);
  }
  removed_ = std::move(roster.removed);
  stored_ = Short(Record());
}

Roster::Peer* Roster::FindUid(std::string_view uid) {
  for (auto& [id, peer] : peers_) {
    if (peer.known && peer.node.uid == uid) {
      return &peer;
    }
  }
  return nullptr;
}

// If the list is full, strangers and guests are removed first, then the node that left first.
Roster::Peer* Roster::Slot(Instant now, std::string_view node_id, bool leaf) {
  if (const auto at = peers_.find(node_id); at != peers_.end()) {
    return &at->second;
  }
  if (!leaf && peers_.size() - LeafCount() >= kTrackedMax) {
    auto victim = std::find_if(peers_.begin(), peers_.end(),
                               [](const auto& e) { return !e.second.linked && !e.second.known; });
    const bool stranger = victim != peers_.end();
    for (auto at = peers_.begin(); !stranger && at != peers_.end(); ++at) {
      if (!at->second.linked && at->second.status == Status::kLeft &&
          (victim == peers_.end() || at->second.last_seen_ms < victim->second.last_seen_ms)) {
        victim = at;
      }
    }
    if (victim == peers_.end()) {
      return nullptr;
    }
    peers_.erase(victim);
  }
  Peer& peer = peers_[std::string(node_id)];
  peer.node.node_id = node_id;
  peer.link_changed = now;
  peer.gossip_since = now;
  return &peer;
}

void Roster::Supersede(Instant now, Peer& peer, const PeerHello& hello, Outbox& out) {
  const std::string old = peer.node.uid;
  const bool lost = hello.cluster_id.empty() && !cluster_id().empty();
  Emit(out, lost ? Event::Kind::kNodeDiskLost : Event::Kind::kNodeSuperseded, true, peer,
       lost ? peer.node.node_id + " restarted with an empty disk (uid " + hello.node.uid + ", previously " + old +
                  ") and rejoins"
            : "node uid " + hello.node.uid + " replaces " + old + ", which is unreachable, as " +
                  peer.node.node_id);
  founding_.OnPeerGone(now, old);
  if (peer.linked) {
    out.closes.push_back({old, Refuse::kDuplicateNodeId, "uid " + hello.node.uid + " replaced this node"});
  }
  std::erase(peer.former_uids, hello.node.uid);
  peer.former_uids.push_back(old);
  if (peer.former_uids.size() > kFormerMax) {
    peer.former_uids.erase(peer.former_uids.begin());
  }
  peer.heartbeat.reset();
  peer.last_heartbeat_ms = 0;
  if (peer.gossip_uid != hello.node.uid) {
    peer.gossip = GossipState::kUnknown;  // gossip's state was about the old uid
    peer.gossip_uid.clear();
  }
}

// The same uid under a new node id: the old entry was this node under its previous name.
void Roster::DropRenamed(Instant now, const NodeInfo& node, Outbox& out) {
  for (auto at = peers_.begin(); at != peers_.end();) {
    if (at->first != node.node_id && at->second.known && at->second.node.uid == node.uid) {
      Emit(out, Event::Kind::kNodeForgotten, false, at->second, at->first + " was renamed to " + node.node_id);
      founding_.OnPeerGone(now, node.uid);
      at = peers_.erase(at);
    } else {
      ++at;
    }
  }
}

void Roster::OnLinkUp(Instant now, int64_t wall_ms, const PeerHello& hello, Outbox& out) {
  if (const Admission again = Judge(now, hello); !again.ok()) {
    out.closes.push_back({hello.node.uid, again.reason, again.message});  // the peer is no longer accepted
    return;
  }
  DropRenamed(now, hello.node, out);
  MakeRoom(hello.node, out);
  Peer* peer = Slot(now, hello.node.node_id, hello.node.leaf());
  if (peer == nullptr) {
    return;
  }
  const bool first = !peer->known;
  if (!first && peer->node.uid != hello.node.uid) {
    Supersede(now, *peer, hello, out);
  }
  peer->node = hello.node;
  Cut(peer->node);
  peer->cluster_id = hello.cluster_id;
  peer->known = true;
  peer->guest = false;
  peer->refused = false;
  peer->redial = false;
  peer->refusal.clear();
  peer->heard = true;
  if (!peer->linked) {
    peer->linked = true;
    peer->link_changed = now;
    peer->had_data_plane = false;
  }
  if (peer->gossip == GossipState::kLeft) {
    peer->gossip = GossipState::kUnknown;  // the node is back; gossip will report it
  }
  peer->last_frame = now;
  peer->interval = std::clamp(hello.heartbeat_interval, Duration::Millis(100), Duration::Seconds(3600));
  peer->last_seen_ms = wall_ms;
  peer->skew_ms = hello.wall_ms - wall_ms;
  std::erase_if(removed_, [&](const RemovedNode& r) { return r.uid == peer->node.uid; });
  if (first) {
    const char* const how = self_.leaf()        ? " is a hub of this leaf"
                            : peer->node.leaf() ? " joined as a leaf"
                                                : " joined";
    Emit(out, Event::Kind::kNodeJoined, false, *peer, peer->node.node_id + how);
    peer->status = Status::kAlive;
  }
  TellFounding(now, *peer);
  Settle(now, wall_ms, out);
}

void Roster::OnHeartbeat(Instant now, int64_t wall_ms, std::string_view uid, const PeerHeartbeat& heartbeat,
                         Outbox& out) {
  Peer* peer = FindUid(uid);
  if (peer == nullptr || !peer->linked) {
    return;
  }
  peer->heartbeat = heartbeat;
  Cut(*peer->heartbeat);
  peer->had_data_plane = peer->had_data_plane || heartbeat.data_plane != "down";
  peer->last_frame = now;
  peer->last_heartbeat_ms = wall_ms;
  peer->last_seen_ms = wall_ms;
  peer->skew_ms = heartbeat.wall_ms - wall_ms;
  // A heartbeat sent before the Hello cannot make an initialised node fresh again.
  if (!peer->heartbeat->cluster_id.empty()) {
    peer->cluster_id = peer->heartbeat->cluster_id;
  }
  if (DropForeign(now, *peer, out)) {
    Settle(now, wall_ms, out);
    return;
  }
  TellFounding(now, *peer);
  if (!cluster_id().empty() && peer->cluster_id == cluster_id()) {
    MergeRemoved(heartbeat.removed, wall_ms, out);
  }
  Settle(now, wall_ms, out);
}

// True: the peer belongs to another cluster. Its stream was closed and the peer forgotten.
bool Roster::DropForeign(Instant now, const Peer& peer, Outbox& out) {
  if (cluster_id().empty() || peer.cluster_id.empty() || peer.cluster_id == cluster_id()) {
    return false;
  }
  const std::string text =
      peer.node.node_id + " belongs to cluster " + peer.cluster_id + ", " + self_.node_id + " to " + cluster_id() +
      ": clusters never merge; to move a node, wipe its state directory";
  complaints_.Report(now, Refuse::kForeignCluster, peer.node.node_id, peer.node.uid, text, out);
  if (peer.linked) {
    out.closes.push_back({peer.node.uid, Refuse::kForeignCluster, text});
  }
  founding_.OnPeerGone(now, peer.node.uid);
  peers_.erase(std::string(peer.node.node_id));
  return true;
}

void Roster::TellFounding(Instant now, const Peer& peer) {
  // The first heartbeat shows that the peer has accepted this node. A Hello does not: the peer may still refuse ours.
  if (!peer.linked || !founding_.fresh() || !peer.heartbeat.has_value()) {
    return;
  }
  if ((self_.leaf() || peer.node.leaf()) && peer.cluster_id.empty()) {
    return;
  }
  if (!config_.awaited_cluster.empty() && peer.cluster_id != config_.awaited_cluster) {
    return;
  }
  FoundingPeer word{
      peer.node.uid, peer.node.node_id, peer.cluster_id, peer.heartbeat->expect, peer.heartbeat->proposal, {}};
  for (const RosterEntry& entry : peer.heartbeat->roster) {
    word.sees.push_back(entry.uid);
  }
  founding_.OnPeer(now, word);
}

void Roster::MergeRemoved(const std::vector<RemovedNode>& removed, int64_t wall_ms, Outbox& out) {
  for (const RemovedNode& r : removed) {
    const bool mine = std::any_of(removed_.begin(), removed_.end(), [&](const RemovedNode& own) {
      return own.uid == r.uid && own.at_ms >= r.at_ms;
    });
    if (mine || r.uid == self_.uid || r.at_ms > wall_ms + kFutureMs || r.at_ms < wall_ms - kRemovedKeptMs) {
      continue;
    }
    Peer* peer = FindUid(r.uid);
    if (peer != nullptr && (peer->linked || peer->status == Status::kAlive || peer->status == Status::kSuspect)) {
      continue;  // the node is up here; the node that removed it will notice
    }
    std::erase_if(removed_, [&](const RemovedNode& own) { return own.uid == r.uid; });
    removed_.push_back(r);
    if (peer != nullptr) {
      Emit(out, Event::Kind::kNodeRemoved, false, *peer, peer->node.node_id + " was removed from the member list");
      peers_.erase(std::string(peer->node.node_id));
    }
  }
}

void Roster::OnLinkClosed(Instant now, int64_t wall_ms, std::string_view uid, bool leaving, Outbox& out) {
  founding_.OnPeerGone(now, uid);
  if (Peer* peer = FindUid(uid); peer != nullptr && peer->linked) {
    peer->linked = false;
    peer->link_changed = now;
    peer->last_seen_ms = wall_ms;
    if (leaving) {
      peer->gossip = GossipState::kLeft;
      peer->gossip_since = now;
    }
    if (self_.leaf() || peer->node.leaf()) {
      peers_.erase(std::string(peer->node.node_id));
    }
  }
  Settle(now, wall_ms, out);
}

void Roster::SetLeafTimeout(Duration timeout) {
  self_.leaf_timeout = timeout;
  peers_.clear();
}

// True if the news is about a leaf, or this node is one, and the two are not connected.
bool Roster::Ignores(Instant now, int64_t wall_ms, const GossipNews& news, Outbox& out) {
  const auto at = peers_.find(news.node_id);
  if ((!self_.leaf() && !news.leaf) || (at != peers_.end() && at->second.linked)) {
    return false;
  }
  if (news.state != GossipState::kAlive) {
    return true;
  }
  if (founding_.fresh() && !self_.leaf() && !news.cluster_id.empty()) {
    founding_.OnInitialisedSeen(now, "gossip sees the leaf " + news.node_id + "; waiting for a stream from a member");
  }
  // A hub has stepped down. A stranger that only has its node id does not count.
  if (at != peers_.end() && (!at->second.known || at->second.node.uid == news.uid || !news.cluster_id.empty())) {
    peers_.erase(at);
    Settle(now, wall_ms, out);
  }
  return true;
}

void Roster::OnGossip(Instant now, int64_t wall_ms, const GossipNews& news, Outbox& out) {
  if (news.node_id.empty() || news.node_id == self_.node_id || news.node_id.size() > kTextMax) {
    return;
  }
  if (!news.cluster_id.empty() && !cluster_id().empty() && news.cluster_id != cluster_id()) {
    OnGossipForeign(now, news.node_id, "cluster " + news.cluster_id.substr(0, kTextMax), out);
    return;
  }
  if (Ignores(now, wall_ms, news, out)) {
    return;
  }
  const bool here = news.state == GossipState::kAlive || news.state == GossipState::kSuspect;
  if (!here && !peers_.contains(news.node_id)) {
    return;  // the node was removed or never known, so its end is not reported
  }
  Peer* peer = Slot(now, news.node_id, false);
  if (peer == nullptr) {
    return;
  }
  if (peer->known && peer->gossip == GossipState::kLeft && news.state == GossipState::kUnknown) {
    return;  // gossip remembers fewer nodes than the roster; one that it has forgotten has still left
  }
  if (here || peer->gossip != news.state) {
    peer->last_seen_ms = wall_ms;  // gossip repeats an end for as long as it remembers the node
  }
  if (peer->gossip != news.state) {
    peer->gossip = news.state;
    peer->gossip_since = now;
  }
  if (std::erase(early_rejections_, news.uid) > 0 && !peer->known) {
    peer->refused = true;
  }
  peer->guest = (news.guest || peer->refused) && !peer->known;
  peer->gossip_uid = news.uid.substr(0, kTextMax);
  peer->gossip_cluster = news.cluster_id.substr(0, kTextMax);
  if (!news.gossip_addr.empty()) {
    peer->gossip_addr = news.gossip_addr.substr(0, kTextMax);
  }
  if (!news.sync_addr.empty()) {
    peer->gossip_sync_addr = news.sync_addr.substr(0, kTextMax);
  }
  Settle(now, wall_ms, out);
}

void Roster::OnSeed(Instant now, int64_t wall_ms, const SeedFacts& facts, Outbox& out) {
  founding_.OnSeed(facts);
  Settle(now, wall_ms, out);
}

void Roster::ContinueAwaitedCluster(Instant now, int64_t wall_ms, Outbox& out) {
  founding_.Continue(config_.awaited_cluster);
  Settle(now, wall_ms, out);
}

// A refused peer may still be an initialised node of this cluster, and founding must take it into account. A peer with
// another label belongs to another cluster and does not count.
void Roster::NoteInitialised(Instant now, Refuse reason, std::string_view text) {
  if (founding_.fresh() && (reason == Refuse::kDuplicateNodeId || reason == Refuse::kProtocolVersion ||
                            reason == Refuse::kFull)) {
    founding_.OnInitialisedSeen(now, std::string(text));
  }
}

void Roster::StepFounding(Instant now, Outbox& out) {
  if (founding_.fresh() && !config_.awaited_cluster.empty() && !config_.has_yielded) {
    founding_.OnInitialisedSeen(
        now, "this node waits for cluster " + config_.awaited_cluster + " of its bucket; /readyz names the reason");
  } else if (founding_.fresh() && !config_.awaited_cluster.empty()) {
    founding_.OnInitialisedSeen(now, "this node has yielded to cluster " + config_.awaited_cluster +
                                         "; if that is gone, remove the file `joining` from the state directory and "
                                         "restart the node");
  } else if (founding_.fresh() && self_.leaf()) {
    founding_.OnInitialisedSeen(now, "this node is a leaf and waits for a hub");
  } else if (founding_.fresh()) {
    for (const auto& [id, peer] : peers_) {
      const bool here = peer.gossip == GossipState::kAlive || peer.gossip == GossipState::kSuspect;
      if (here && !peer.linked && !peer.refused && !peer.gossip_cluster.empty()) {
        founding_.OnInitialisedSeen(now, !peer.refusal.empty()
                                             ? peer.refusal
                                             : "gossip sees " + id + " of cluster " + peer.gossip_cluster +
                                                   "; waiting for the Control stream to it at " +
                                                   peer.gossip_sync_addr);
      }
    }
  }
  if (auto record = founding_.Step(now)) {
    out.founding = std::move(record);
  }
}

void Roster::OnFoundingStored(Instant now, int64_t wall_ms, bool ok, Outbox& out) {
  const Founding::Outcome outcome = founding_.OnPersisted(now, ok);
  const auto say = [&](Event::Kind kind, std::string text) {
    out.events.push_back({kind, false, self_.node_id, self_.uid, std::move(text)});
  };
  switch (outcome) {
    case Founding::Outcome::kFounded:
      say(Event::Kind::kClusterFounded, "cluster " + cluster_id() + " bootstrapped");
      break;
    case Founding::Outcome::kJoined:
      say(Event::Kind::kClusterJoined, "joined cluster " + cluster_id() + " through " + founding_.joined_through());
      break;
    case Founding::Outcome::kProposed:
      say(Event::Kind::kFoundingProposed, "proposed a cluster: " + founding_.Waiting(now));
      break;
    case Founding::Outcome::kAccepted:
    case Founding::Outcome::kNone:
      break;
  }
  if (!ok && !persist_failed_) {
    out.events.push_back({Event::Kind::kPersistFailed, true, self_.node_id, self_.uid,
                          "bootstrap is blocked: election.db is not writable"});
  }
  persist_failed_ = !ok;
  if (ok && !founding_.fresh()) {
    out.cluster_id_changed = true;
    for (auto at = peers_.begin(); at != peers_.end();) {
      const Peer& peer = (at++)->second;  // DropForeign may erase the entry
      DropForeign(now, peer, out);
    }
  }
  Settle(now, wall_ms, out);
}

void Roster::SetLocal(Instant now, int64_t wall_ms, LocalState local, Outbox& out) {
  local_ = std::move(local);
  had_data_plane_ = had_data_plane_ || local_.data_plane != "down";
  Settle(now, wall_ms, out);
}

RemoveResult Roster::Remove(Instant now, int64_t wall_ms, std::string_view node_id, Outbox& out) {
  if (node_id == self_.node_id) {
    return RemoveResult::kIsSelf;
  }
  const auto at = peers_.find(node_id);
  if (at == peers_.end()) {
    return RemoveResult::kUnknown;
  }
  const Peer& peer = at->second;
  const Status status = roster::Judge(now, EvidenceOf(peer));
  if (peer.linked || status == Status::kAlive || status == Status::kSuspect) {
    return RemoveResult::kStillHere;
  }
  Emit(out, Event::Kind::kNodeRemoved, false, peer, std::string(node_id) + " was removed from the member list");
  if (peer.known) {
    std::erase_if(removed_, [&](const RemovedNode& r) { return r.uid == peer.node.uid; });
    removed_.push_back({peer.node.uid, std::string(node_id), wall_ms});
  }
  peers_.erase(at);
  Settle(now, wall_ms, out);
  return RemoveResult::kRemoved;
}

void Roster::RemoveLeaf(Instant now, const RemovedNode& leaf, Outbox& out) {
  std::erase_if(removed_, [&](const RemovedNode& r) { return r.uid == leaf.uid; });
  removed_.push_back(leaf);
  Settle(now, leaf.at_ms, out);
}

void Roster::Tick(Instant now, int64_t wall_ms, Outbox& out) { Settle(now, wall_ms, out); }

Instant Roster::NextDeadline() const { return std::min(founding_.NextDeadline(), next_review_); }

void Roster::Settle(Instant now, int64_t wall_ms, Outbox& out) {
  StepFounding(now, out);
  Review(now, wall_ms, out);
}

}  // namespace aurora::roster
