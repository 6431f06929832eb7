// Changes of the voters. Each change concerns one voter and starts from a config of this term that a quorum holds.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "controlplane/cluster/election/election.h"
#include "shared/base/check.h"
#include "shared/base/status.h"

namespace aurora::election {

bool Election::ConfigOnQuorum() const {
  std::set<Uid> holders;
  if (disk_.ConfigIsDurable()) {
    holders.insert(settings_.uid);
  }
  for (const auto& [uid, peer] : peers_) {
    if (peer.config == state().config.id && !peer.rolled_back) {
      holders.insert(uid);
    }
  }
  return state().config.HasQuorum(holders);
}

absl::Status Election::MayChange(Instant now) const {
  if (role_ != Role::kLeader) {
    return FailedPrecondition("this node is not the leader");
  }
  if (now < lease_.barrier() || state().config.id.term != state().term || !disk_.ConfigIsDurable() ||
      !ConfigOnQuorum()) {
    return Unavailable("the previous voter change is not committed yet; try again");
  }
  const Duration since = now - config_taken_at_;
  if (since < ChangePace(now)) {
    return Unavailable("the voters changed " + std::to_string(since.millis()) + " ms ago; the next change is " +
                       "possible after " + std::to_string(kConfigStable.millis()) + " ms");
  }
  return absl::OkStatus();
}

bool Election::Fresh(Instant now, const Uid& uid) const {
  const auto it = peers_.find(uid);
  return it != peers_.end() && !it->second.rolled_back && it->second.AckedWithin(now, settings_.timers.renew);
}

void Election::Propose(Instant now, Config next, Outbox& out) {
  AURORA_CHECK(MayChange(now).ok());
  next.id = {state().term, state().config.id.version + 1};
  std::sort(next.slots.begin(), next.slots.end(), [](const Slot& a, const Slot& b) { return a.node_id < b.node_id; });
  AURORA_CHECK(VoterDifference(state().config, next) <= 1);
  AURORA_CHECK(next.VoterCount() >= 1 && next.slots.size() <= kSlotsMax);
  disk_.Change().config = std::move(next);
  config_taken_at_ = now;
  Emit(out, Event::Kind::kConfig);
}

// Sends the config that is on our own disk, never a newer one.
void Election::PushConfig(Outbox& out) {
  for (const Uid& uid : Everyone()) {
    Send(uid, ConfigPush{disk_.durable().config}, out);
  }
}

void Election::OnConfigAck(const Uid& from, Term term, const ConfigAck& ack) {
  if (role_ == Role::kLeader && term == state().term) {
    Peer& peer = peers_[from];
    peer.config = std::max(peer.config, ack.config);
  }
}

void Election::TickVoters(Instant now, Outbox& out) {
  if (role_ != Role::kLeader || now < lease_.barrier()) {
    return;
  }
  const Slot* own = state().config.Find(settings_.uid);
  if (own != nullptr && (own->leaving || stopping_since_) && now >= handover_after_ && ConfigOnQuorum()) {
    if (Uid target = BestTarget(now); !target.empty()) {
      handover_after_ = now + kTransferTimeout * 2;
      BeginClose(now, std::move(target), out);
      return;
    }
  }
  if (now - config_taken_at_ < ChangePace(now) || !MayChange(now).ok()) {
    return;
  }
  if (FinishBusiness(now, out) || ReplaceSuperseded(now, out) || ShrinkForStop(now, out) ||
      MoveAbandonedVote(now, out)) {
    return;
  }
  if (settings_.grow && !SpreadVoters(now, out)) {
    Grow(now, out);
  }
}

// Finishes a change that the config records as unfinished.
bool Election::FinishBusiness(Instant now, Outbox& out) {
  for (size_t i = 0; i < state().config.slots.size(); ++i) {
    const Slot& slot = state().config.slots[i];
    if (slot.leaving && slot.uid != settings_.uid) {
      Config next = state().config;
      next.slots.erase(next.slots.begin() + static_cast<std::ptrdiff_t>(i));
      Propose(now, std::move(next), out);
      return true;
    }
    const Uid* uid = slot.uid.empty() ? UidOf(peers_, slot.node_id) : nullptr;
    if (uid != nullptr && !state().config.Votes(*uid) && Fresh(now, *uid) && Stays(now, *uid)) {
      Config next = state().config;
      next.slots[i].uid = *uid;
      Propose(now, std::move(next), out);
      return true;
    }
  }
  return false;
}

// A node that has lost its disk returns with a new uid, and its old uid never returns. The old one leaves the slot
// first; a later change lets the new one in.
bool Election::ReplaceSuperseded(Instant now, Outbox& out) {
  for (size_t i = 0; i < state().config.slots.size(); ++i) {
    const Slot& slot = state().config.slots[i];
    if (slot.uid.empty() || slot.uid == settings_.uid) {
      continue;
    }
    const Uid* uid = UidOf(peers_, slot.node_id);
    const auto old = peers_.find(slot.uid);
    const bool silent = old == peers_.end() || old->second.rolled_back ||
                        !old->second.AckedWithin(now, kConfigStable);
    if (uid != nullptr && *uid != slot.uid && silent && Fresh(now, *uid)) {
      Config next = state().config;
      next.slots[i].uid.clear();
      Propose(now, std::move(next), out);
      return true;
    }
  }
  return false;
}

// The members without a vote that have been up for kConfigStable, by node id.
std::vector<const Peer*> Election::Steady(Instant now) const {
  std::vector<const Peer*> steady;
  for (const auto& [uid, peer] : peers_) {
    if (peer.member && !peer.stopping && Fresh(now, uid) && peer.alive_since &&
        now - *peer.alive_since >= kConfigStable && state().config.FindNode(peer.node_id) == nullptr) {
      steady.push_back(&peer);
    }
  }
  std::sort(steady.begin(), steady.end(), [](const Peer* a, const Peer* b) { return a->node_id < b->node_id; });
  return steady;
}

// Grows from one voter to three. The new voters are in zones without a vote if there are such members; among equals,
// the lowest node ids.
void Election::Grow(Instant now, Outbox& out) {
  std::vector<const Peer*> steady = Steady(now);
  if (state().config.slots.size() != 1 || steady.size() < 2) {
    return;
  }
  std::map<std::string, int> votes = {{ZoneOf(state().config.slots.front().uid), 1}};
  for (size_t i = 0; i < 2; ++i) {
    const auto rest = steady.begin() + static_cast<std::ptrdiff_t>(i);
    const auto best = std::min_element(rest, steady.end(),
                                       [&](const Peer* a, const Peer* b) { return votes[a->zone] < votes[b->zone]; });
    ++votes[(*best)->zone];
    std::rotate(rest, best, best + 1);
  }
  Config next = state().config;
  next.slots.push_back({.node_id = steady[0]->node_id, .uid = steady[0]->rank.uid});
  next.slots.push_back({.node_id = steady[1]->node_id, .uid = {}});
  Propose(now, std::move(next), out);
}

// Moves a vote from the zone that has most of them to a member in a zone that has at least two fewer. So the loss of
// one zone costs as few votes as possible. Nothing moves while a voter is away or its zone is unknown. A region without
// a vote gets none: it may be there for disasters only.
bool Election::SpreadVoters(Instant now, Outbox& out) {
  const Config& config = state().config;
  if (config.slots.size() < 3 || config.slots.size() >= kSlotsMax) {
    return false;
  }
  std::map<std::string, size_t> votes;
  std::set<std::string> regions;
  for (const Slot& slot : config.slots) {
    const std::string zone = ZoneOf(slot.uid);
    if (zone.empty() || slot.leaving || (slot.uid != settings_.uid && !Fresh(now, slot.uid))) {
      return false;
    }
    ++votes[zone];
    regions.insert(slot.uid == settings_.uid ? settings_.region : peers_.at(slot.uid).region);
  }
  const Peer* comes = nullptr;
  for (const Peer* peer : Steady(now)) {
    if (!peer->zone.empty() && regions.contains(peer->region) &&
        (comes == nullptr || votes[peer->zone] < votes[comes->zone])) {
      comes = peer;
    }
  }
  const auto crowded = std::max_element(votes.begin(), votes.end(),
                                        [](const auto& a, const auto& b) { return a.second < b.second; });
  if (comes == nullptr || votes[comes->zone] + 1 >= crowded->second) {
    return false;
  }
  Config next = config;
  Slot* leaves = nullptr;
  for (Slot& slot : next.slots) {
    if (slot.uid != settings_.uid && ZoneOf(slot.uid) == crowded->first &&
        (leaves == nullptr || Better(peers_.at(leaves->uid).rank, peers_.at(slot.uid).rank))) {
      leaves = &slot;
    }
  }
  leaves->leaving = true;  // a crowded zone has two votes at least, so one is not this node's
  next.slots.push_back({.node_id = comes->node_id, .uid = comes->rank.uid});
  Propose(now, std::move(next), out);
  return true;
}

absl::Status Election::AddVoters(Instant now, std::string_view a, std::string_view b, Outbox& out) {
  AURORA_RETURN_IF_ERROR(MayChange(now));
  if (a == b || a.empty() || b.empty()) {
    return InvalidArgument("two different nodes are required, so that the number of voters stays odd");
  }
  if (state().config.slots.size() + 2 > kSlotsMax) {
    return ResourceExhausted("at most " + std::to_string(kSlotsMax) + " voters are possible");
  }
  for (const std::string_view node : {a, b}) {
    const Uid* uid = UidOf(peers_, node);
    if (state().config.FindNode(node) != nullptr) {
      return AlreadyExists("node " + std::string(node) + " is already a voter");
    }
    if (uid == nullptr || !Fresh(now, *uid)) {
      return FailedPrecondition("node " + std::string(node) + " is unreachable");
    }
  }
  Config next = state().config;
  next.slots.push_back({.node_id = std::string(a), .uid = *UidOf(peers_, a)});
  next.slots.push_back({.node_id = std::string(b), .uid = {}});
  Propose(now, std::move(next), out);
  Finish(now, out);
  return absl::OkStatus();
}

absl::Status Election::RemoveVoters(Instant now, std::string_view a, std::string_view b, Outbox& out) {
  AURORA_RETURN_IF_ERROR(MayChange(now));
  if (a == b) {
    return InvalidArgument("two different nodes are required, so that the number of voters stays odd");
  }
  Config next = state().config;
  for (const std::string_view node : {a, b}) {
    const auto slot =
        std::find_if(next.slots.begin(), next.slots.end(), [&](const Slot& s) { return s.node_id == node; });
    if (slot == next.slots.end()) {
      return NotFound("node " + std::string(node) + " is not a voter");
    }
    slot->leaving = true;
  }
  const bool stays = std::any_of(next.slots.begin(), next.slots.end(),
                                 [](const Slot& s) { return !s.leaving && !s.uid.empty(); });
  if (!stays) {
    return FailedPrecondition("cannot remove the last voter");
  }
  // Vacant slots and one other voter leave now. The config records who leaves next.
  std::erase_if(next.slots, [](const Slot& s) { return s.leaving && s.uid.empty(); });
  const auto first = std::find_if(next.slots.begin(), next.slots.end(),
                                  [&](const Slot& s) { return s.leaving && s.uid != settings_.uid; });
  if (first != next.slots.end()) {
    next.slots.erase(first);
  }
  Propose(now, std::move(next), out);
  Finish(now, out);
  return absl::OkStatus();
}

absl::Status Election::UnsafeRecover(Instant now, Outbox& out) {
  if (role_ == Role::kLeader || role_ == Role::kDraining) {
    return FailedPrecondition("this node is the leader: no recovery is needed");
  }
  if (role_ == Role::kHoldoff) {
    return Unavailable("this node has just started; try again in a moment");
  }
  if (settings_.kind != Kind::kNode) {
    return FailedPrecondition("a witness cannot serve: run this on a node");
  }
  AdoptTerm(now, campaign_.NextTerm(state().term), out);
  disk_.Change().config = {.id = {state().term, state().config.id.version + 1},
                           .slots = {{.node_id = settings_.node_id, .uid = settings_.uid}}};
  // By the end of this time, every lease that another node may still hold has run out.
  turn_.Set(now);
  turn_.Defer(now + kLargestPromise * 11 / 10);
  Emit(out, Event::Kind::kConfig, "unsafe-recover");
  Finish(now, out);
  return absl::OkStatus();
}

}  // namespace aurora::election
