// Votes follow the nodes that run. The vote of a node that is gone moves to a member without one. A voter that shuts
// down waits until a majority remains without it; if there is no other way, its slot stays vacant until it returns.
// Like every change of the voters, each step adds or removes one.
#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "controlplane/cluster/election/election.h"

namespace aurora::election {

void Election::BeginStop(Instant now) {
  stopping_since_ = stopping_since_.value_or(now);
  if (role_ == Role::kPreCandidate || role_ == Role::kCandidate) {
    GiveUp(now);
  }
}

bool Election::MayStop(Instant now) const {
  if (role_ == Role::kLeader || role_ == Role::kDraining) {
    return role_ == Role::kLeader && !SuccessorExists(now);
  }
  if (!Leader(now).empty()) {
    return !vote_needed_;
  }
  const bool others_vote = Voter() && state().config.VoterCount() > 1;
  return !others_vote || now - std::max(led_at_, stopping_since_.value_or(now)) >= kElectionWait;
}

bool Election::Answers(Instant now, const Uid& uid) const {
  const auto peer = peers_.find(uid);
  return peer != peers_.end() && !peer->second.rolled_back && peer->second.AckedWithin(now, settings_.timers.suspect);
}

// The leader counts as staying: if it stops too, it hands over first, and its successor decides.
bool Election::Stays(Instant now, const Uid& uid) const {
  return uid == settings_.uid || (Answers(now, uid) && !peers_.at(uid).stopping);
}

bool Election::QuorumStays(Instant now) const {
  std::set<Uid> staying;
  for (const Uid& uid : state().config.Voters()) {
    if (Stays(now, uid)) {
      staying.insert(uid);
    }
  }
  return state().config.HasQuorum(staying);
}

// Whether another node could lead, now or once its vacant slot is filled.
bool Election::SuccessorExists(Instant now) const {
  return std::any_of(peers_.begin(), peers_.end(), [&](const auto& entry) {
    const Slot* slot = state().config.FindNode(entry.second.node_id);
    return slot != nullptr && !slot->leaving && entry.second.can_lead && Stays(now, entry.first);
  });
}

bool Election::VoteNeeded(Instant now, const Uid& uid) const {
  if (!peers_.at(uid).stopping) {
    return true;
  }
  if (stopping_since_) {
    return SuccessorExists(now);  // without one the whole cluster is shutting down
  }
  return !ConfigOnQuorum() || (state().config.Votes(uid) && !QuorumStays(now));
}

bool Election::StopAwaitsChange(Instant now) const {
  if (stopping_since_) {
    return SuccessorExists(now);
  }
  const std::vector<Slot>& slots = state().config.slots;
  const auto waits = [&](const Slot& slot) { return Answers(now, slot.uid) && !Stays(now, slot.uid); };
  return std::any_of(slots.begin(), slots.end(), waits) && !QuorumStays(now);
}

// Whether the node of this slot has left or has been silent for too long.
bool Election::Abandoned(Instant now, const Slot& slot) const {
  if (slot.uid == settings_.uid || slot.leaving) {
    return false;
  }
  const Uid* uid = slot.uid.empty() ? UidOf(peers_, slot.node_id) : &slot.uid;
  const auto peer = uid == nullptr ? peers_.end() : peers_.find(*uid);
  if (peer == peers_.end()) {
    return true;
  }
  const Duration silent = now - peer->second.acked_at.value_or(lease_.elected_at());
  return silent >= (peer->second.member ? settings_.voter_timeout : kConfigStable);
}

// The member that should get the vote of this slot: one in the zone with the fewest votes. A vote stays in its region,
// which an operator may have chosen to break ties. If that is unknown, any region with a vote will do.
const Peer* Election::SpareFor(Instant now, const Slot& slot) const {
  std::map<std::string, size_t> votes = {{settings_.zone, 1}};
  std::set<std::string> regions = {settings_.region};
  for (const auto& [uid, peer] : peers_) {
    if (uid != slot.uid && uid != settings_.uid && state().config.Votes(uid)) {
      ++votes[peer.zone];
      regions.insert(peer.region);
    }
  }
  if (const auto old = peers_.find(slot.uid); old != peers_.end() && !old->second.region.empty()) {
    regions = {old->second.region};
  }
  std::vector<const Peer*> candidates = Steady(now);
  if (candidates.empty() && StopAwaitsChange(now)) {  // a new member is better than a vacant slot
    for (const auto& [uid, peer] : peers_) {
      if (peer.member && peer.can_lead && Stays(now, uid) && state().config.FindNode(peer.node_id) == nullptr) {
        candidates.push_back(&peer);
      }
    }
  }
  const Peer* spare = nullptr;
  for (const Peer* peer : candidates) {
    if (regions.contains(peer->region) && (spare == nullptr || votes[peer->zone] < votes[spare->zone])) {
      spare = peer;
    }
  }
  return spare;
}

// FinishBusiness fills the slot with the next change: with `spare`, or without one when its own node returns.
void Election::Vacate(Instant now, size_t slot, const Peer* spare, Outbox& out) {
  Config next = state().config;
  next.slots[slot].uid.clear();
  if (spare != nullptr) {
    next.slots[slot].node_id = spare->node_id;
  }
  Propose(now, std::move(next), out);
}

bool Election::MoveAbandonedVote(Instant now, Outbox& out) {
  for (size_t i = 0; i < state().config.slots.size(); ++i) {
    const Slot& slot = state().config.slots[i];
    if (const Peer* spare = Abandoned(now, slot) ? SpareFor(now, slot) : nullptr; spare != nullptr) {
      Vacate(now, i, spare, out);
      return true;
    }
  }
  return false;
}

// The voters that can help least go first: the next change needs a majority of those that remain.
bool Election::ShrinkForStop(Instant now, Outbox& out) {
  if (stopping_since_ || !StopAwaitsChange(now)) {
    return false;
  }
  // A slot that is about to be filled comes first. Otherwise the leader could be left as the only voter, and then has
  // no successor if it is the next to stop.
  const auto fills = [&](const Slot& slot) {
    const Uid* uid = slot.uid.empty() ? UidOf(peers_, slot.node_id) : nullptr;
    return uid != nullptr && !state().config.Votes(*uid) && Stays(now, *uid);
  };
  if (std::ranges::any_of(state().config.slots, fills)) {
    return true;
  }
  const auto use = [&](const Slot& slot) {
    if (slot.uid.empty() || Stays(now, slot.uid)) {
      return 3;
    }
    if (!Answers(now, slot.uid)) {
      return 0;
    }
    return peers_.at(slot.uid).dismissed ? 1 : 2;
  };
  const std::vector<Slot>& slots = state().config.slots;
  const auto least =
      std::min_element(slots.begin(), slots.end(), [&](const Slot& a, const Slot& b) { return use(a) < use(b); });
  Vacate(now, static_cast<size_t>(least - slots.begin()), SpareFor(now, *least), out);
  return true;
}

}  // namespace aurora::election
