// Roster, the review after each call: updates statuses, events, and what to store, send and dial; and builds the view
// for status answers.
#include <algorithm>
#include <cstdlib>
#include <tuple>
#include <utility>

#include "controlplane/cluster/roster/roster.h"

namespace aurora::roster {
namespace {

using faults::Code;

constexpr Duration kReviewSoon = Duration::Seconds(1);
constexpr Duration kReviewLater = Duration::Seconds(60);
constexpr int64_t kHourMs = 3600LL * 1000;

std::string Missing(const std::vector<std::string>& wanted, const std::vector<std::string>& there) {
  std::string out;
  for (const std::string& key : wanted) {
    if (std::find(there.begin(), there.end(), key) == there.end()) {
      out += (out.empty() ? "" : ", ") + key;
    }
  }
  return out;
}

std::string Or(std::string_view text, std::string_view otherwise) {
  return std::string(text.empty() ? otherwise : text);
}

// This node cannot tell a dead node from one that it no longer finds, so the removal comes last and with its risk.
std::string FailureAdvice(const std::string& node_id, std::string_view cause, bool has_bucket) {
  if (has_bucket) {
    return node_id + " has failed: " + std::string(cause) +
           "; it is removed after two minutes, unless the bucket fails or shows that it still runs";
  }
  return node_id + " has failed: " + std::string(cause) +
         "; start it again, or if it has a new address, run `aurora-ctl nodes contact ADDRESS` here. Only if it is off "
         "permanently, run `aurora-ctl nodes remove " +
         node_id + "`: a removed node that runs keeps accepting revoked keys";
}

bool Flag(bool& flag, bool value) { return std::exchange(flag, value) != value && value; }

}  // namespace

void Diagnosis::ExplainOnce(const std::string& node_id, faults::Code code, std::string reason) {
  if (std::ranges::count(explained, node_id) == 0) {
    reasons.push_back({code, std::move(reason), node_id});
    explained.push_back(node_id);
  }
}

std::string Short(const RosterRecord& record) {
  std::string out;
  for (const KnownPeer& p : record.peers) {
    for (const std::string* text : {&p.node.uid, &p.node.node_id, &p.node.node_name, &p.node.region, &p.node.zone,
                                    &p.node.version, &p.node.failover_mode, &p.node.cluster_role,
                                    &p.node.advertise_url, &p.node.gossip_addr, &p.node.sync_addr}) {
      out += *text + '\x1f';
    }
    out += p.node.allows_stand_in ? "S" : "";
    out += std::to_string(p.last_seen_ms / kHourMs) + (p.left ? "L" : "") + std::to_string(p.former_uids.size()) +
           '\n';
  }
  for (const RemovedNode& r : record.removed) {
    out += r.uid + '\x1f' + std::to_string(r.at_ms) + '\n';
  }
  return out;
}

Evidence Roster::EvidenceOf(const Peer& peer) const {
  Evidence e;
  e.linked = peer.linked;
  e.link_changed = peer.link_changed;
  e.heard = peer.heard;
  e.last_frame = peer.last_frame;
  e.interval = std::max(peer.interval, config_.heartbeat_interval);
  e.gossip = peer.gossip;
  e.gossip_since = peer.gossip_since;
  e.other_uid = peer.known && !peer.gossip_uid.empty() && peer.gossip_uid != peer.node.uid;
  if (peer.guest || !peer.known) {
    // For a guest there is only gossip. For a node without a Hello the stream may still come.
    e.linked = peer.guest && peer.gossip == GossipState::kAlive;
  }
  return e;
}

bool Roster::IsMember(const Peer& peer) const {
  return !peer.guest && !peer.node.leaf() && (peer.known || !peer.gossip_uid.empty()) &&
         (peer.cluster_id.empty() || cluster_id().empty() || peer.cluster_id == cluster_id());
}

void Roster::Emit(Outbox& out, Event::Kind kind, bool warning, const Peer& peer, std::string text) const {
  out.events.push_back({kind, warning, peer.node.node_id, peer.node.uid, std::move(text)});
}

void Roster::ReviewStatus(Instant now, Peer& peer, Outbox& out) {
  const Evidence evidence = EvidenceOf(peer);
  const Status status = roster::Judge(now, evidence);
  const Status before = std::exchange(peer.status, status);
  if (status == before || peer.guest || !peer.known || peer.node.leaf()) {
    return;
  }
  const std::string& id = peer.node.node_id;
  if (status == Status::kFailed) {
    Emit(out, Event::Kind::kNodeFailed, true, peer, id + " has failed: " + std::string(Explain(evidence, status)));
    peer.ended = status;
  } else if (status == Status::kLeft) {
    Emit(out, Event::Kind::kNodeLeft, false, peer, id + " left");
    peer.ended = status;
  } else if (status == Status::kAlive && peer.ended == Status::kFailed) {
    Emit(out, Event::Kind::kNodeRecovered, false, peer, id + " has recovered");
    peer.ended = status;
  } else if (status == Status::kAlive && peer.ended == Status::kLeft) {
    Emit(out, Event::Kind::kNodeJoined, false, peer, id + " rejoined");
    peer.ended = status;
  }
}

std::string Roster::RingDifference(const Peer& peer) const {
  if (!peer.heartbeat.has_value()) {
    return "";
  }
  const std::string lacks = Missing(local_.gossip_keys, peer.heartbeat->gossip_keys);
  const std::string more = Missing(peer.heartbeat->gossip_keys, local_.gossip_keys);
  const std::string& id = peer.node.node_id;
  std::string text = lacks.empty() ? "" : id + " lacks gossip key " + lacks;
  if (!more.empty()) {
    text += (text.empty() ? "" : "; ") + self_.node_id + " lacks gossip key " + more + " of " + id;
  }
  return text;
}

void Roster::ReviewSettings(Peer& peer, Outbox& out) {
  if (!peer.known || !peer.linked) {
    return;
  }
  const std::string& id = peer.node.node_id;
  if (Flag(peer.clock_off, std::llabs(peer.skew_ms) > config_.clock_skew_max.millis())) {
    Emit(out, Event::Kind::kClockSkew, true, peer,
         "the clock of " + id + " is " + std::to_string(peer.skew_ms / 1000) + " s off: check NTP");
  }
  if (Flag(peer.key_differs, KeysDiffer(peer.node, self_))) {
    Emit(out, Event::Kind::kKeyDiffers, true, peer,
         "AURORA_ENCRYPTION_KEY differs: " + Or(peer.node.key_fingerprint, "none") + " on " + id + ", " +
             Or(self_.key_fingerprint, "none") + " on " + self_.node_id);
  }
  const bool witness = peer.node.cluster_role == "witness" || self_.cluster_role == "witness";
  if (Flag(peer.mode_differs, !witness && peer.node.failover_mode != self_.failover_mode)) {
    Emit(out, Event::Kind::kModeDiffers, true, peer,
         "mixed failover_mode: " + peer.node.failover_mode + " on " + id + ", " + self_.failover_mode + " on " +
             self_.node_id);
  }
  // All nodes hear of a key change almost at once. A difference that lasts longer is reported.
  const std::string ring = RingDifference(peer);
  if (Flag(peer.ring_differs, !ring.empty())) {
    Emit(out, Event::Kind::kRingDiffers, true, peer, "gossip keys differ: " + ring);
  }
}

// True if the peer has been away for as long as gossip remembers dead nodes. A node that has just started first gives
// the others time to appear.
bool Roster::Forgettable(int64_t wall_ms, const Peer& peer) const {
  if (peer.linked) {
    return false;
  }
  if (!peer.known && peer.gossip == GossipState::kUnknown) {
    return true;
  }
  const int64_t age = wall_ms - peer.last_seen_ms;
  return (peer.status == Status::kLeft && age > config_.left_memory.millis()) ||
         (peer.status == Status::kFailed && age > config_.failed_memory.millis());
}

RosterRecord Roster::Record() const {
  RosterRecord record;
  for (const auto& [id, peer] : peers_) {
    if (peer.known && !cluster_id().empty() && peer.cluster_id == cluster_id() && !self_.leaf() && !peer.node.leaf()) {
      record.peers.push_back({peer.node, peer.last_seen_ms, peer.status == Status::kLeft, peer.former_uids});
    }
  }
  record.removed = removed_;
  return record;
}

void Roster::Review(Instant now, int64_t wall_ms, Outbox& out) {
  Instant next = now + kReviewLater;
  for (auto at = peers_.begin(); at != peers_.end();) {
    Peer& peer = at->second;
    if (peer.linked || peer.gossip == GossipState::kAlive) {
      peer.last_seen_ms = wall_ms;
    }
    ReviewStatus(now, peer, out);
    ReviewSettings(peer, out);
    const bool settled = peer.status == Status::kFailed || peer.status == Status::kLeft ||
                         (peer.status == Status::kAlive && (peer.linked || peer.guest));
    next = settled ? next : std::min(next, now + kReviewSoon);
    if (now >= started_ + kForgetGrace && Forgettable(wall_ms, peer)) {
      if (peer.known) {
        Emit(out, Event::Kind::kNodeForgotten, false, peer,
             peer.node.node_id + " was removed from the member list: offline too long");
      }
      at = peers_.erase(at);
    } else {
      ++at;
    }
  }
  std::erase_if(removed_, [&](const RemovedNode& r) { return r.at_ms < wall_ms - kRemovedKeptMs; });
  if (removed_.size() > kRemovedMax) {
    // All nodes must drop the same ones, or they would keep sending them to each other.
    std::ranges::sort(removed_, {}, [](const RemovedNode& r) { return std::tie(r.at_ms, r.uid); });
    removed_.erase(removed_.begin(), removed_.end() - kRemovedMax);
  }
  next_review_ = next;
  reviewed_ms_ = wall_ms;
  PeerHeartbeat heartbeat = Heartbeat();
  heartbeat.load = 0;
  heartbeat.lag_ms = 0;
  if (told_ != heartbeat) {
    told_ = std::move(heartbeat);
    out.heartbeat_changed = true;
  }
  if (auto targets = Targets(); targets != told_targets_) {
    told_targets_ = std::move(targets);
    out.targets_changed = true;
  }
  if (std::string record = Short(Record()); record != stored_) {
    stored_ = std::move(record);
    out.roster = Record();
  }
}

PeerHeartbeat Roster::Heartbeat() const {
  PeerHeartbeat out;
  out.role = RoleOf(self_);
  out.data_plane = local_.data_plane;
  out.drained = local_.drained;
  out.cordoned = local_.cordoned;
  out.unready = local_.unready;
  out.traffic_reason = local_.traffic_reason;
  out.problem = local_.problem;
  out.load = local_.load;
  out.lag_ms = local_.lag_ms;
  out.cluster_id = cluster_id();
  out.expect = self_.leaf() ? 0 : config_.bootstrap_expect;
  out.proposal = founding_.durable().proposal;
  out.gossip_keys = local_.gossip_keys;
  for (const auto& [id, peer] : peers_) {
    if (peer.linked && !peer.node.leaf()) {
      out.roster.push_back({peer.node.uid, id, peer.node.sync_addr, peer.node.gossip_addr});
    }
  }
  out.removed = removed_;
  return out;
}

std::vector<DialTarget> Roster::Targets() const {
  std::vector<DialTarget> out;
  std::vector<const Peer*> failed;
  for (const auto& [id, peer] : peers_) {
    if (self_.leaf() || (!IsMember(peer) && !peer.redial) || peer.gossip == GossipState::kLeft) {
      continue;
    }
    // While gossip sees the node, gossip's address is newer than the one in the Hello. If gossip sees another uid, the
    // address belongs to another life of the node.
    const bool seen = peer.gossip == GossipState::kAlive && !peer.gossip_sync_addr.empty();
    const std::string& address = seen ? peer.gossip_sync_addr : peer.node.sync_addr;
    if (!address.empty()) {
      out.push_back({id, seen ? peer.gossip_uid : peer.node.uid, address});
      if (peer.status == Status::kFailed && !peer.linked) {
        failed.push_back(&peer);
      }
    }
  }
  // The transport keeps a place for each target. One stays free for a newcomer, at the cost of a failed node.
  std::stable_sort(failed.begin(), failed.end(), FailedEarlier);
  for (size_t i = 0; i < failed.size() && out.size() + 1 >= config_.nodes_max; ++i) {
    std::erase_if(out, [&](const DialTarget& target) { return target.node_id == failed[i]->node.node_id; });
  }
  return out;
}

NodeView Roster::ViewOf(Instant now, const Peer& peer) const {
  NodeView view;
  const NodeInfo& node = peer.node;
  view.node_id = node.node_id;
  view.node_name = Or(node.node_name, node.node_id);
  view.region = node.region;
  view.zone = node.zone;
  view.status = roster::Judge(now, EvidenceOf(peer));
  view.guest = peer.guest;
  view.accepted = peer.known || (IsMember(peer) && !peer.gossip_cluster.empty() && HasRoom());
  view.uid = peer.known ? node.uid : peer.gossip_uid;
  view.role = peer.guest ? "guest" : RoleOf(peer.known ? node : self_);
  view.data_plane = "down";
  if (peer.heartbeat.has_value() && (view.status == Status::kAlive || view.status == Status::kSuspect)) {
    view.data_plane = peer.heartbeat->data_plane;
    view.drained = peer.heartbeat->drained;
    view.cordoned = peer.heartbeat->cordoned;
    view.unready = peer.heartbeat->unready;
    view.traffic_reason = peer.heartbeat->traffic_reason;
    view.lag_ms = peer.heartbeat->lag_ms;
    view.load = peer.heartbeat->load;
    view.gossip_keys = peer.heartbeat->gossip_keys;
  }
  view.advertise_url = node.advertise_url;
  view.gossip_addr = Or(peer.gossip_addr, node.gossip_addr);
  view.sync_addr = Or(node.sync_addr, peer.gossip_sync_addr);
  view.last_heartbeat_ms = peer.last_heartbeat_ms;
  view.version = node.version;
  view.allows_stand_in = node.allows_stand_in;
  view.had_data_plane = peer.had_data_plane;
  return view;
}

void Roster::AddProblems(const Peer& peer, faults::Faults& problems) const {
  const std::string& id = peer.node.node_id;
  const auto add = [&](Code code, std::string text) { problems.push_back({code, std::move(text), id}); };
  if (peer.heartbeat.has_value() && !peer.heartbeat->problem.empty()) {
    add(Code::kNodeProblem, id + ": " + peer.heartbeat->problem);
  }
  if (peer.clock_off) {
    add(Code::kClockSkew, "the clock of " + id + " is " + std::to_string(peer.skew_ms / 1000) + " s off");
  }
  if (peer.key_differs) {
    add(Code::kEncryptionKeyDiffers,
        "AURORA_ENCRYPTION_KEY differs on " + id + ": it cannot decrypt credentials stored here");
  }
  if (peer.mode_differs) {
    add(Code::kMixedFailoverMode,
        "mixed failover_mode: " + peer.node.failover_mode + " on " + id + ", " + self_.failover_mode + " here");
  }
  if (const std::string ring = RingDifference(peer); peer.ring_differs && !ring.empty()) {
    add(Code::kGossipKeysDiffer, "gossip keys differ: " + ring);
  }
}

void Roster::AddReasons(Instant now, ClusterView& view) const {
  view.reasons = diagnosis_.reasons;
  if (std::string waiting = founding_.Waiting(now); !waiting.empty()) {
    // Founding names one peer, which need not be the one that has refused.
    const bool told = waiting.find(join_refusal_) != std::string::npos;
    view.reasons.push_back({Code::kNotJoined, std::move(waiting)});
    if (!told) {
      view.reasons.push_back({Code::kNotJoined, join_refusal_});
    }
  }
  if (!local_.problem.empty()) {
    view.reasons.push_back({Code::kNodeProblem, self_.node_id + ": " + local_.problem, self_.node_id});
  }
  for (const auto& [id, peer] : peers_) {
    if (!IsMember(peer) || std::ranges::count(diagnosis_.explained, id) > 0) {
      continue;
    }
    const Evidence evidence = EvidenceOf(peer);
    const Status status = roster::Judge(now, evidence);
    if (status == Status::kSuspect) {
      view.reasons.push_back({Code::kNodeSuspect, id + " is suspect: " + std::string(Explain(evidence, status)), id});
    } else if (status == Status::kFailed) {
      view.reasons.push_back({Code::kNodeFailed, FailureAdvice(id, Explain(evidence, status), config_.has_bucket), id});
    }
    if (status == Status::kFailed || status == Status::kLeft) {
      continue;
    }
    AddProblems(peer, view.reasons);
  }
  for (const NodeView& node : view.nodes) {
    AddDataPlaneReason(node, view);
  }
}

ClusterView Roster::View(Instant now) const {
  ClusterView view;
  view.cluster_id = cluster_id();
  view.role = RoleOf(self_);
  view.node_count = 1;
  view.healthy_count = 1;
  for (const auto& [id, peer] : peers_) {
    if (peer.node.leaf()) {
      LeafView& leaf = view.leaves.emplace_back(LeafView{ViewOf(now, peer), peer.node.leaf_timeout, {}});
      leaf.serves_stale = peer.node.serves_stale;
      AddProblems(peer, leaf.problems);
      continue;
    }
    view.nodes.push_back(ViewOf(now, peer));
    const Status status = view.nodes.back().status;
    if (IsMember(peer) && status != Status::kLeft) {
      ++view.node_count;
      view.healthy_count += status == Status::kAlive ? 1 : 0;
      view.max_lag_ms = std::max(view.max_lag_ms, view.nodes.back().lag_ms);
    }
  }
  Peer own;
  own.node = self_;
  own.known = true;
  own.linked = true;
  own.had_data_plane = had_data_plane_;
  own.heartbeat = Heartbeat();
  own.last_heartbeat_ms = reviewed_ms_;  // this node counts as just heard from
  NodeView self = ViewOf(now, own);
  self.self = true;
  view.nodes.push_back(std::move(self));
  std::sort(view.nodes.begin(), view.nodes.end(),
            [](const NodeView& a, const NodeView& b) { return a.node_id < b.node_id; });
  AddReasons(now, view);
  view.state = view.reasons.empty() ? "healthy" : "degraded";
  return view;
}

}  // namespace aurora::roster
