// A planned end of a term: the gate is closed, the data plane acknowledges that, the lease is released, and a successor
// is named.
#include <algorithm>
#include <utility>

#include "controlplane/cluster/election/election.h"
#include "shared/base/status.h"

namespace aurora::election {

void Election::BeginClose(Instant now, Uid target, Outbox& out) {
  CloseGate(now, out);
  role_ = Role::kDraining;
  closing_ = {.number = closing_.number + 1, .end = now + kCloseTimeout, .target = std::move(target)};
  out.close = closing_.number;
}

void Election::OnGateClosed(Instant now, uint64_t close, Outbox& out) {
  if (role_ == Role::kDraining && close == closing_.number) {
    EndClose(now, true, out);
  }
  Finish(now, out);
}

void Election::EndClose(Instant now, bool released, Outbox& out) {
  if (released) {
    lease_.Release(state().term);
    for (const Uid& uid : Everyone()) {
      Send(uid, LeaseRelease{closing_.target}, out);
    }
  }
  if (!closing_.target.empty()) {
    Send(closing_.target, TransferNow{released}, out);
  }
  Emit(out, released ? Event::Kind::kReleased : Event::Kind::kNotReleased, closing_.target);
  lease_.End(state().term);
  heard_.reset();
  ToFollower(now + settings_.timers.suspect + CampaignDelay());
  turn_.DeferOnly(now + (closing_.target.empty() ? settings_.timers.defer : kTransferTimeout));
}

void Election::SetDataPlane(Instant now, DataPlane data_plane, Outbox& out) {
  if (std::exchange(data_plane_, data_plane) == data_plane) {
    return;
  }
  if (data_plane == DataPlane::kReady) {
    if (role_ == Role::kFollower && !heard_) {
      const bool alone = Voter() && state().config.VoterCount() == 1;
      turn_.SetNoLaterThan(alone ? now : now + CampaignDelay());
    }
  } else if (role_ == Role::kLeader) {
    // A frozen data plane cannot acknowledge a close, and it may continue later. So nothing is released.
    if (data_plane != DataPlane::kFrozen && MayRelease(now)) {
      BeginClose(now, BestTarget(now), out);
    } else {
      StandDown(now, "the data plane cannot serve", out);
    }
  } else if (role_ == Role::kPreCandidate || role_ == Role::kCandidate) {
    GiveUp(now);
  }
  Finish(now, out);
}

bool Election::GoodTarget(Instant now, const Uid& uid) const {
  const auto it = peers_.find(uid);
  const Slot* slot = state().config.Find(uid);
  return slot != nullptr && !slot->leaving && it != peers_.end() && it->second.can_lead &&
         it->second.AckedWithin(now, settings_.timers.renew * 2) && it->second.config == state().config.id;
}

// In a rolling restart, a voter that has had its turn will not have to hand over again. The latest restart decides,
// because an earlier one may predate the rolling restart.
Uid Election::BestTarget(Instant now) const {
  const Peer* best = nullptr;
  for (const Uid& uid : Successors(now)) {
    const Peer& peer = peers_.at(uid);
    const bool restarted = peer.restarted_at && now - *peer.restarted_at <= kRollingRestart;
    if (GoodTarget(now, uid) && (best == nullptr || (restarted && peer.rank.priority == best->rank.priority &&
                                                     peer.restarted_at > best->restarted_at))) {
      best = &peer;
    }
  }
  return best == nullptr ? Uid() : best->rank.uid;
}

absl::Status Election::Transfer(Instant now, std::string_view node_id, Outbox& out) {
  if (role_ != Role::kLeader) {
    return FailedPrecondition("this node is not the leader");
  }
  if (!MayRelease(now)) {
    return Unavailable("this node is not active yet");
  }
  if (state().config.VoterCount() == 1 && state().config.FindNode(node_id) == nullptr) {
    return HandOver(now, node_id, out);
  }
  Uid target;
  if (node_id.empty()) {
    target = BestTarget(now);
    if (target.empty()) {
      return FailedPrecondition("no other voter is ready to serve");
    }
  } else {
    const Slot* slot = state().config.FindNode(node_id);
    if (slot == nullptr || slot->uid.empty()) {
      return FailedPrecondition("node " + std::string(node_id) + " is not a voter");
    }
    if (slot->uid == settings_.uid) {
      return FailedPrecondition("node " + std::string(node_id) + " is already the leader");
    }
    if (!GoodTarget(now, slot->uid)) {
      return FailedPrecondition("node " + std::string(node_id) + " is unreachable or not ready to serve");
    }
    target = slot->uid;
  }
  BeginClose(now, std::move(target), out);
  Finish(now, out);
  return absl::OkStatus();
}

// The only voter gives its vote to another node. {A} becomes {A, B}; then B leads and makes it {B}. TickVoters does
// what is left after the first change.
absl::Status Election::HandOver(Instant now, std::string_view node_id, Outbox& out) {
  AURORA_RETURN_IF_ERROR(MayChange(now));
  const Peer* best = nullptr;
  for (const auto& [uid, peer] : peers_) {
    if (peer.member && peer.can_lead && Fresh(now, uid) && (node_id.empty() || peer.node_id == node_id) &&
        (best == nullptr || Better(peer.rank, best->rank))) {
      best = &peer;
    }
  }
  if (best == nullptr) {
    return FailedPrecondition(node_id.empty() ? std::string("no other node is ready to serve")
                                              : "node " + std::string(node_id) +
                                                    " is unreachable or not ready to serve");
  }
  if (state().config.FindNode(best->node_id) != nullptr) {
    return Unavailable("node " + best->node_id + " is about to become a voter again; try again");
  }
  Config next = state().config;
  for (Slot& slot : next.slots) {
    slot.leaving = slot.uid == settings_.uid;
  }
  next.slots.push_back({.node_id = best->node_id, .uid = best->rank.uid});
  Propose(now, std::move(next), out);
  Finish(now, out);
  return absl::OkStatus();
}

}  // namespace aurora::election
