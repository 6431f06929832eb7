// Votes follow the nodes that run. The vote of a node that is gone moves to a member without one. A voter that shuts
// down waits until a majority remains without it; if there is no other way, its slot stays vacant until it returns.
// Like every change of the voters, each step adds or removes one.
#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "controlplane/cluster/election/voter_changes.h"

namespace aurora::election {

bool VoterChanges::Answers(Instant now, const Uid& uid) const {
  const auto peer = node_.peers.find(uid);
  return peer != node_.peers.end() && !peer->second.rolled_back &&
         peer->second.AckedWithin(now, node_.settings.timers.suspect);
}

// The leader counts as staying: if it stops too, it hands over first, and its successor decides.
bool VoterChanges::Stays(Instant now, const Uid& uid) const {
  return uid == node_.settings.uid || (Answers(now, uid) && !node_.peers.at(uid).stopping);
}

bool VoterChanges::QuorumStays(Instant now) const {
  std::set<Uid> staying;
  for (const Uid& uid : node_.state().config.Voters()) {
    if (Stays(now, uid)) {
      staying.insert(uid);
    }
  }
  return node_.state().config.HasQuorum(staying);
}

// Whether another node could lead, now or once its vacant slot is filled.
bool VoterChanges::SuccessorExists(Instant now) const {
  return std::any_of(node_.peers.begin(), node_.peers.end(), [&](const auto& entry) {
    const Slot* slot = node_.state().config.FindNode(entry.second.node_id);
    return slot != nullptr && !slot->leaving && entry.second.can_lead && Stays(now, entry.first);
  });
}

bool VoterChanges::VoteNeeded(Instant now, const Uid& uid) const {
  if (!node_.peers.at(uid).stopping) {
    return true;
  }
  if (node_.stopping_since) {
    return AwaitsSuccessor(now);  // without one the whole cluster is shutting down
  }
  return !ConfigOnQuorum() || (node_.state().config.Votes(uid) && !QuorumStays(now));
}

bool VoterChanges::StopAwaitsChange(Instant now) const {
  if (node_.stopping_since) {
    return AwaitsSuccessor(now);
  }
  const std::vector<Slot>& slots = node_.state().config.slots;
  const auto waits = [&](const Slot& slot) { return Answers(now, slot.uid) && !Stays(now, slot.uid); };
  return std::any_of(slots.begin(), slots.end(), waits) && !QuorumStays(now);
}

// Whether the node of this slot has left or has been silent for too long.
bool VoterChanges::Abandoned(Instant now, const Slot& slot) const {
  if (slot.uid == node_.settings.uid || slot.leaving) {
    return false;
  }
  const Uid* uid = slot.uid.empty() ? UidOf(node_.peers, slot.node_id) : &slot.uid;
  const auto peer = uid == nullptr ? node_.peers.end() : node_.peers.find(*uid);
  if (peer == node_.peers.end()) {
    return true;
  }
  const Duration silent = now - peer->second.acked_at.value_or(node_.lease.elected_at());
  return silent >= (peer->second.member ? node_.settings.voter_timeout : kConfigStable);
}

// The member that should get the vote of this slot: one in the zone with the fewest votes. A vote stays in its region,
// which an operator may have chosen to break ties. If that is unknown, any region with a vote will do.
const Peer* VoterChanges::SpareFor(Instant now, const Slot& slot) const {
  std::map<std::string, size_t> votes = {{node_.settings.zone, 1}};
  std::set<std::string> regions = {node_.settings.region};
  for (const auto& [uid, peer] : node_.peers) {
    if (uid != slot.uid && uid != node_.settings.uid && node_.state().config.Votes(uid)) {
      ++votes[peer.zone];
      regions.insert(peer.region);
    }
  }
  if (const auto old = node_.peers.find(slot.uid); old != node_.peers.end() && !old->second.region.empty()) {
    regions = {old->second.region};
  }
  std::vector<const Peer*> candidates = Steady(now);
  if (candidates.empty() && StopAwaitsChange(now)) {  // a new member is better than a vacant slot
    for (const auto& [uid, peer] : node_.peers) {
      if (peer.member && peer.can_lead && Stays(now, uid) && node_.state().config.FindNode(peer.node_id) == nullptr) {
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
void VoterChanges::Vacate(Instant now, size_t slot, const Peer* spare, Outbox& out) {
  Config next = node_.state().config;
  next.slots[slot].uid.clear();
  if (spare != nullptr) {
    next.slots[slot].node_id = spare->node_id;
  }
  Propose(now, std::move(next), out);
}

bool VoterChanges::MoveAbandonedVote(Instant now, Outbox& out) {
  for (size_t i = 0; i < node_.state().config.slots.size(); ++i) {
    const Slot& slot = node_.state().config.slots[i];
    if (const Peer* spare = Abandoned(now, slot) ? SpareFor(now, slot) : nullptr; spare != nullptr) {
      Vacate(now, i, spare, out);
      return true;
    }
  }
  return false;
}

// The voters that can help least go first: the next change needs a majority of those that remain.
bool VoterChanges::ShrinkForStop(Instant now, Outbox& out) {
  if (node_.stopping_since || !StopAwaitsChange(now)) {
    return false;
  }
  // A slot that is about to be filled comes first. Otherwise the leader could be left as the only voter, and then has
  // no successor if it is the next to stop.
  const auto fills = [&](const Slot& slot) {
    const Uid* uid = slot.uid.empty() ? UidOf(node_.peers, slot.node_id) : nullptr;
    return uid != nullptr && !node_.state().config.Votes(*uid) && Stays(now, *uid);
  };
  if (std::ranges::any_of(node_.state().config.slots, fills)) {
    return true;
  }
  const auto use = [&](const Slot& slot) {
    if (slot.uid.empty() || Stays(now, slot.uid)) {
      return 3;
    }
    if (!Answers(now, slot.uid)) {
      return 0;
    }
    return node_.peers.at(slot.uid).dismissed ? 1 : 2;
  };
  const std::vector<Slot>& slots = node_.state().config.slots;
  const auto least =
      std::min_element(slots.begin(), slots.end(), [&](const Slot& a, const Slot& b) { return use(a) < use(b); });
  Vacate(now, static_cast<size_t>(least - slots.begin()), SpareFor(now, *least), out);
  return true;
}

}  // namespace aurora::election
