// A planned end of a term: the gate is closed, the data plane acknowledges that, the lease is released, and a successor
// is named.
#include <algorithm>
#include <utility>

#include "controlplane/cluster/election/leadership.h"
#include "shared/base/status.h"

namespace aurora::election {

void Leadership::BeginClose(Instant now, Uid target, Outbox& out) {
  node_.CloseGate(now, out);
  node_.role = Role::kDraining;
  closing_ = {.number = closing_.number + 1, .end = now + kCloseTimeout, .target = std::move(target)};
  out.close = closing_.number;
}

void Leadership::OnClosed(Instant now, uint64_t close, Outbox& out) {
  if (node_.role == Role::kDraining && close == closing_.number) {
    EndClose(now, true, out);
  }
}

void Leadership::TickDraining(Instant now, Outbox& out) {
  if (now >= closing_.end) {
    EndClose(now, false, out);
  }
}

void Leadership::EndClose(Instant now, bool released, Outbox& out) {
  if (released) {
    node_.lease.Release(node_.state().term);
    for (const Uid& uid : node_.Everyone()) {
      node_.Send(uid, LeaseRelease{closing_.target}, out);
    }
  }
  if (!closing_.target.empty()) {
    node_.Send(closing_.target, TransferNow{released}, out);
  }
  node_.Emit(out, released ? Event::Kind::kReleased : Event::Kind::kNotReleased, closing_.target);
  node_.lease.End(node_.state().term);
  node_.heard.reset();
  node_.ToFollower(now + node_.settings.timers.suspect + node_.CampaignDelay());
  node_.turn.DeferOnly(now + (closing_.target.empty() ? node_.settings.timers.defer : kTransferTimeout));
}

bool Leadership::GoodTarget(Instant now, const Uid& uid) const {
  const auto it = node_.peers.find(uid);
  const Slot* slot = node_.state().config.Find(uid);
  return slot != nullptr && !slot->leaving && it != node_.peers.end() && it->second.can_lead &&
         it->second.AckedWithin(now, node_.settings.timers.renew * 2) && it->second.config == node_.state().config.id;
}

// In a rolling restart, a voter that has had its turn will not have to hand over again. The latest restart decides,
// because an earlier one may predate the rolling restart.
Uid Leadership::BestTarget(Instant now) const {
  const Peer* best = nullptr;
  for (const Uid& uid : Successors(now)) {
    const Peer& peer = node_.peers.at(uid);
    const bool restarted = peer.restarted_at && now - *peer.restarted_at <= kRollingRestart;
    if (GoodTarget(now, uid) && (best == nullptr || (restarted && peer.rank.priority == best->rank.priority &&
                                                     peer.restarted_at > best->restarted_at))) {
      best = &peer;
    }
  }
  return best == nullptr ? Uid() : best->rank.uid;
}

absl::Status Leadership::BeginTransfer(Instant now, std::string_view node_id, Outbox& out) {
  if (node_.role != Role::kLeader) {
    return FailedPrecondition("this node is not the leader");
  }
  if (!MayRelease(now)) {
    return Unavailable("this node is not active yet");
  }
  if (node_.state().config.VoterCount() == 1 && node_.state().config.FindNode(node_id) == nullptr) {
    return voters_.HandOver(now, node_id, out);
  }
  Uid target;
  if (node_id.empty()) {
    target = BestTarget(now);
    if (target.empty()) {
      return FailedPrecondition("no other voter is ready to serve");
    }
  } else {
    const Slot* slot = node_.state().config.FindNode(node_id);
    if (slot == nullptr || slot->uid.empty()) {
      return FailedPrecondition("node " + std::string(node_id) + " is not a voter");
    }
    if (slot->uid == node_.settings.uid) {
      return FailedPrecondition("node " + std::string(node_id) + " is already the leader");
    }
    if (!GoodTarget(now, slot->uid)) {
      return FailedPrecondition("node " + std::string(node_id) + " is unreachable or not ready to serve");
    }
    target = slot->uid;
  }
  BeginClose(now, std::move(target), out);
  return absl::OkStatus();
}

}  // namespace aurora::election
