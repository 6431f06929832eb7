// Changes of the voters. Each change concerns one voter and starts from a config of this term that a quorum holds.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "controlplane/cluster/election/voter_changes.h"
#include "shared/base/check.h"
#include "shared/base/status.h"

namespace aurora::election {

// The config gets our term. Later changes must start from a config of this term.
void VoterChanges::StampConfig(Instant now) {
  node_.disk.Change().config.id = {node_.state().term, node_.state().config.id.version + 1};
  config_taken_at_ = now;
}

bool VoterChanges::ConfigOnQuorum() const {
  std::set<Uid> holders;
  if (node_.disk.ConfigIsDurable()) {
    holders.insert(node_.settings.uid);
  }
  for (const auto& [uid, peer] : node_.peers) {
    if (peer.config == node_.state().config.id && !peer.rolled_back) {
      holders.insert(uid);
    }
  }
  return node_.state().config.HasQuorum(holders);
}

absl::Status VoterChanges::MayChange(Instant now, Duration pace) const {
  if (node_.role != Role::kLeader) {
    return FailedPrecondition("this node is not the leader");
  }
  if (now < node_.lease.barrier() || node_.state().config.id.term != node_.state().term ||
      !node_.disk.ConfigIsDurable() || !ConfigOnQuorum()) {
    return Unavailable("the previous voter change is not committed yet; try again");
  }
  const Duration since = now - config_taken_at_;
  if (since < pace) {
    return Unavailable("the voters changed " + std::to_string(since.millis()) + " ms ago; the next change is " +
                       "possible after " + std::to_string(pace.millis()) + " ms");
  }
  return absl::OkStatus();
}

bool VoterChanges::Fresh(Instant now, const Uid& uid) const {
  const auto it = node_.peers.find(uid);
  return it != node_.peers.end() && !it->second.rolled_back && it->second.AckedWithin(now, node_.settings.timers.renew);
}

void VoterChanges::Propose(Instant now, Config next, Outbox& out) {
  const size_t difference = VoterDifference(node_.state().config, next);
  AURORA_CHECK(difference <= 1 && MayChange(now, difference == 0 ? Duration() : kConfigHurried).ok());
  next.id = {node_.state().term, node_.state().config.id.version + 1};
  std::sort(next.slots.begin(), next.slots.end(), [](const Slot& a, const Slot& b) { return a.node_id < b.node_id; });
  AURORA_CHECK(next.VoterCount() >= 1 && next.slots.size() <= kSlotsMax);
  node_.disk.Change().config = std::move(next);
  config_taken_at_ = now;
  node_.Emit(out, Event::Kind::kConfig);
}

void VoterChanges::Advance(Instant now, Outbox& out) {
  if (now - config_taken_at_ < ChangePace(now) || !MayChange(now).ok()) {
    return;
  }
  if (AddSuccessor(now, out) || FinishBusiness(now, out) || ReplaceSuperseded(now, out) || ShrinkForStop(now, out) ||
      MoveAbandonedVote(now, out)) {
    return;
  }
  if (node_.settings.grow && !SpreadVoters(now, out)) {
    Grow(now, out);
  }
}

// Finishes a change that the config records as unfinished.
bool VoterChanges::FinishBusiness(Instant now, Outbox& out) {
  for (size_t i = 0; i < node_.state().config.slots.size(); ++i) {
    const Slot& slot = node_.state().config.slots[i];
    if (slot.leaving && slot.uid != node_.settings.uid) {
      Config next = node_.state().config;
      next.slots.erase(next.slots.begin() + static_cast<std::ptrdiff_t>(i));
      Propose(now, std::move(next), out);
      return true;
    }
    const Uid* uid = slot.uid.empty() ? UidOf(node_.peers, slot.node_id) : nullptr;
    if (uid != nullptr && !node_.state().config.Votes(*uid) && Fresh(now, *uid) && Stays(now, *uid)) {
      Config next = node_.state().config;
      next.slots[i].uid = *uid;
      Propose(now, std::move(next), out);
      return true;
    }
  }
  return false;
}

// A node that has lost its disk returns with a new uid, and its old uid never returns. The old one leaves the slot
// first; a later change lets the new one in.
bool VoterChanges::ReplaceSuperseded(Instant now, Outbox& out) {
  for (size_t i = 0; i < node_.state().config.slots.size(); ++i) {
    const Slot& slot = node_.state().config.slots[i];
    if (slot.uid.empty() || slot.uid == node_.settings.uid) {
      continue;
    }
    const Uid* uid = UidOf(node_.peers, slot.node_id);
    const auto old = node_.peers.find(slot.uid);
    const bool silent = old == node_.peers.end() || old->second.rolled_back ||
                        !old->second.AckedWithin(now, kConfigStable);
    if (uid != nullptr && *uid != slot.uid && silent && Fresh(now, *uid)) {
      Config next = node_.state().config;
      next.slots[i].uid.clear();
      Propose(now, std::move(next), out);
      return true;
    }
  }
  return false;
}

// The members without a vote that have been up for kConfigStable, by node id.
std::vector<const Peer*> VoterChanges::Steady(Instant now) const {
  std::vector<const Peer*> steady;
  for (const auto& [uid, peer] : node_.peers) {
    if (peer.member && !peer.stopping && Fresh(now, uid) && peer.alive_since &&
        now - *peer.alive_since >= kConfigStable && node_.state().config.FindNode(peer.node_id) == nullptr) {
      steady.push_back(&peer);
    }
  }
  std::sort(steady.begin(), steady.end(), [](const Peer* a, const Peer* b) { return a->node_id < b->node_id; });
  return steady;
}

// Grows from one voter to three. The new voters are in zones without a vote if there are such members; among equals,
// the lowest node ids.
void VoterChanges::Grow(Instant now, Outbox& out) {
  std::vector<const Peer*> steady = Steady(now);
  if (node_.state().config.slots.size() != 1 || steady.size() < 2) {
    return;
  }
  std::map<std::string, int> votes = {{node_.ZoneOf(node_.state().config.slots.front().uid), 1}};
  for (size_t i = 0; i < 2; ++i) {
    const auto rest = steady.begin() + static_cast<std::ptrdiff_t>(i);
    const auto best = std::min_element(rest, steady.end(),
                                       [&](const Peer* a, const Peer* b) { return votes[a->zone] < votes[b->zone]; });
    ++votes[(*best)->zone];
    std::rotate(rest, best, best + 1);
  }
  AddPair(now, steady[0], steady[1], out);
}

// The second slot is filled later. Until then, a witness in the first one could leave this node without a successor.
void VoterChanges::AddPair(Instant now, const Peer* first, const Peer* second, Outbox& out) {
  if (!first->can_lead && second->can_lead) {
    std::swap(first, second);
  }
  Config next = node_.state().config;
  next.slots.push_back({.node_id = first->node_id, .uid = first->rank.uid});
  next.slots.push_back({.node_id = second->node_id, .uid = {}});
  Propose(now, std::move(next), out);
}

// Moves a vote from the zone that has most of them to a member in a zone that has at least two fewer. So the loss of
// one zone costs as few votes as possible. Nothing moves while a voter is away or its zone is unknown. A region without
// a vote gets none: it may be there for disasters only.
bool VoterChanges::SpreadVoters(Instant now, Outbox& out) {
  const Config& config = node_.state().config;
  if (config.slots.size() < 3 || config.slots.size() >= kSlotsMax) {
    return false;
  }
  std::map<std::string, size_t> votes;
  std::set<std::string> regions;
  for (const Slot& slot : config.slots) {
    const std::string zone = node_.ZoneOf(slot.uid);
    if (zone.empty() || slot.leaving || (slot.uid != node_.settings.uid && !Fresh(now, slot.uid))) {
      return false;
    }
    ++votes[zone];
    regions.insert(slot.uid == node_.settings.uid ? node_.settings.region : node_.peers.at(slot.uid).region);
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
    if (slot.uid != node_.settings.uid && node_.ZoneOf(slot.uid) == crowded->first &&
        (leaves == nullptr || Better(node_.peers.at(leaves->uid).rank, node_.peers.at(slot.uid).rank))) {
      leaves = &slot;
    }
  }
  leaves->leaving = true;  // a crowded zone has two votes at least, so one is not this node's
  next.slots.push_back({.node_id = comes->node_id, .uid = comes->rank.uid});
  Propose(now, std::move(next), out);
  return true;
}

absl::Status VoterChanges::Add(Instant now, std::string_view a, std::string_view b, Outbox& out) {
  AURORA_RETURN_IF_ERROR(MayChange(now));
  if (a == b || a.empty() || b.empty()) {
    return InvalidArgument("two different nodes are required, so that the number of voters stays odd");
  }
  if (node_.state().config.slots.size() + 2 > kSlotsMax) {
    return ResourceExhausted("at most " + std::to_string(kSlotsMax) + " voters are possible");
  }
  for (const std::string_view node : {a, b}) {
    const Uid* uid = UidOf(node_.peers, node);
    if (node_.state().config.FindNode(node) != nullptr) {
      return AlreadyExists("node " + std::string(node) + " is already a voter");
    }
    if (uid == nullptr || !Fresh(now, *uid)) {
      return FailedPrecondition("node " + std::string(node) + " is unreachable");
    }
  }
  AddPair(now, &node_.peers.at(*UidOf(node_.peers, a)), &node_.peers.at(*UidOf(node_.peers, b)), out);
  return absl::OkStatus();
}

absl::Status VoterChanges::Remove(Instant now, std::string_view a, std::string_view b, Outbox& out) {
  AURORA_RETURN_IF_ERROR(MayChange(now));
  if (a == b) {
    return InvalidArgument("two different nodes are required, so that the number of voters stays odd");
  }
  Config next = node_.state().config;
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
                                  [&](const Slot& s) { return s.leaving && s.uid != node_.settings.uid; });
  if (first != next.slots.end()) {
    next.slots.erase(first);
  }
  Propose(now, std::move(next), out);
  return absl::OkStatus();
}

// Returns the member with this id, or the best one, if it could lead.
const Peer* VoterChanges::Successor(Instant now, std::string_view node_id) const {
  const Peer* best = nullptr;
  for (const auto& [uid, peer] : node_.peers) {
    if (peer.member && peer.can_lead && Fresh(now, uid) && (node_id.empty() || peer.node_id == node_id) &&
        (best == nullptr || Better(peer.rank, best->rank))) {
      best = &peer;
    }
  }
  return best;
}

// The only voter gives its vote to another node. {A} becomes {A, B}; then B leads and makes it {B}. Advance does
// what is left after the first change.
absl::Status VoterChanges::GiveVoteTo(Instant now, const Peer& successor, Outbox& out) {
  const Slot* const its_slot = node_.state().config.FindNode(successor.node_id);
  if (its_slot != nullptr && (!its_slot->leaving || its_slot->uid != successor.rank.uid)) {
    return Unavailable("node " + successor.node_id + " is about to become a voter again; try again");
  }
  if (its_slot == nullptr && node_.state().config.slots.size() == kSlotsMax) {
    return Unavailable("node " + successor.node_id + " has yet to get a vacant slot; try again");
  }
  Config next = node_.state().config;
  for (Slot& slot : next.slots) {
    slot.leaving = slot.uid == node_.settings.uid;
  }
  if (its_slot == nullptr) {
    next.slots.push_back({.node_id = successor.node_id, .uid = successor.rank.uid});
  }
  Propose(now, std::move(next), out);
  return absl::OkStatus();
}

absl::Status VoterChanges::HandOver(Instant now, std::string_view node_id, Outbox& out) {
  AURORA_RETURN_IF_ERROR(MayChange(now));
  const Peer* const successor = Successor(now, node_id);
  if (successor == nullptr) {
    return FailedPrecondition(node_id.empty() ? std::string("no other node is ready to serve")
                                              : "node " + std::string(node_id) +
                                                    " is unreachable or not ready to serve");
  }
  return GiveVoteTo(now, *successor, out);
}

absl::Status VoterChanges::PassVoteOn(Instant now, Outbox& out) {
  const Config& config = node_.state().config;
  const auto is_leaving_voter = [this](const Slot& slot) {
    return slot.leaving && !slot.uid.empty() && slot.uid != node_.settings.uid;
  };
  const auto predecessor = std::ranges::find_if(config.slots, is_leaving_voter);
  const bool hands_back = config.slots.size() == 2 && predecessor != config.slots.end();
  if (node_.role != Role::kLeader) {
    return FailedPrecondition("this node is not the leader");
  }
  if (config.VoterCount() > 1 && !hands_back) {
    return node_.stopping_since && AwaitsSuccessor(now)
               ? Unavailable("the successor cannot take over yet")
               : FailedPrecondition("this node is not the only voter that stays");
  }
  const Peer* const successor = Successor(now, hands_back ? predecessor->node_id : "");
  if (successor == nullptr) {
    // A node that has just become ready says so only with its next acknowledgement.
    // After a restart, that may be its first one.
    const bool has_just_begun = node_.stopping_since && now - *node_.stopping_since < node_.settings.timers.renew * 2;
    const auto stays = [&](const auto& entry) {
      const auto& [uid, peer] = entry;
      return uid != node_.settings.uid && (Stays(now, uid) || (has_just_begun && peer.member && !Fresh(now, uid)));
    };
    return std::ranges::any_of(node_.peers, stays) ? Unavailable("no other node is ready to serve yet")
                                                   : FailedPrecondition("no other node stays");
  }

  // A predecessor that still has its vote just keeps it. The voters stay the same, so that needs no pause.
  AURORA_RETURN_IF_ERROR(MayChange(now, hands_back ? Duration() : kConfigHurried));
  return GiveVoteTo(now, *successor, out);
}

}  // namespace aurora::election
