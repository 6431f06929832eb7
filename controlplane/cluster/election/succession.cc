// A leader that shuts down while no other voter can take over gives a vote to a member that can, and hands over to it.
// That member then moves the other votes (move_votes.cc), and their voters wait for it.
#include <algorithm>
#include <utility>
#include <vector>

#include "controlplane/cluster/election/voter_changes.h"

namespace aurora::election {

// A region without a vote gets none, because it may be there for disasters only.
bool VoterChanges::MayGetVote(const Uid& uid, const Peer& peer) const {
  const Config& config = node_.state().config;
  if (!peer.member || config.Votes(uid) || config.VoterCount() <= 1) {  // The only voter has PassVoteOn.
    return false;
  }

  const auto votes_in_its_region = [&](const auto& other) {
    return other.second.member && config.Votes(other.first) && other.second.region == peer.region;
  };
  return peer.region == node_.settings.region || std::ranges::any_of(node_.peers, votes_in_its_region);
}

bool VoterChanges::HasMemberWithoutVote() const {
  return std::ranges::any_of(node_.peers, [this](const auto& entry) { return MayGetVote(entry.first, entry.second); });
}

const Peer* VoterChanges::NewSuccessor(Instant now) const {
  const auto is_better = [this](const Peer& one, const Peer& other) {
    const bool is_near = one.region == node_.settings.region;
    return is_near != (other.region == node_.settings.region) ? is_near : Better(one.rank, other.rank);
  };

  const Peer* best = nullptr;
  for (const auto& [uid, peer] : node_.peers) {
    const bool has_slot = node_.state().config.FindNode(peer.node_id) != nullptr;
    if (!has_slot && peer.can_lead && Stays(now, uid) && MayGetVote(uid, peer) &&
        (best == nullptr || is_better(peer, *best))) {
      best = &peer;
    }
  }
  return best;
}

bool VoterChanges::AwaitsSuccessor(Instant now) const {
  // A leader that was elected while it stops has yet to hear from the others.
  const bool is_new = now - node_.lease.elected_at() < node_.settings.timers.suspect;
  return SuccessorExists(now) || NewSuccessor(now) != nullptr || (is_new && HasMemberWithoutVote());
}

bool VoterChanges::AwaitsOtherStops(Instant now) const {
  return node_.stopping_since.has_value() && now - *node_.stopping_since < node_.settings.timers.renew * 2 &&
         NewSuccessor(now) != nullptr;
}

bool VoterChanges::AddSuccessor(Instant now, Outbox& out) {
  const Peer* const successor = node_.stopping_since && !SuccessorExists(now) ? NewSuccessor(now) : nullptr;
  if (successor == nullptr) {
    return false;
  }

  Config next = node_.state().config;
  const auto is_replaceable = [&](const Slot& slot) { return !slot.leaving && !Stays(now, slot.uid); };
  const auto other = std::ranges::find_if(next.slots, is_replaceable);
  if (next.slots.size() == kSlotsMax) {
    if (other == next.slots.end()) {
      return false;
    }
    Vacate(now, static_cast<size_t>(other - next.slots.begin()), successor, out);
    return true;
  }

  // One slot is marked for each that is added, so that their number is odd again afterwards.
  const auto own = std::ranges::find(next.slots, node_.settings.uid, &Slot::uid);
  const auto replaced = own != next.slots.end() && !own->leaving ? own : other;
  if (replaced != next.slots.end()) {
    replaced->leaving = true;
  }
  next.slots.push_back({.node_id = successor->node_id, .uid = successor->rank.uid});
  Propose(now, std::move(next), out);
  return true;
}

}  // namespace aurora::election
