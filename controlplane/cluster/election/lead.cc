// The leader's side: Renews, the lease that their acks grant, and the word in the role page.
#include <algorithm>
#include <utility>

#include "controlplane/cluster/election/leadership.h"

namespace aurora::election {

void Leadership::BecomeLeader(Instant now, Outbox& out) {
  node_.role = Role::kLeader;
  node_.leader = node_.settings.uid;
  node_.lease.BeginTerm(now);
  was_active_ = false;
  barrier_passed_ = false;
  handover_after_ = now;
  for (auto& [uid, peer] : node_.peers) {
    peer.BeginTerm();
  }
  voters_.StampConfig(now);
  node_.Emit(out, Event::Kind::kElected);
  SendRenews(now, out);
  UpdateGate(now, out);
}

void Leadership::SendRenews(Instant now, Outbox& out) {
  node_.lease.Renewed(now);
  node_.led_at = now;
  Renew renew{.sent_at = now, .active = node_.Active(now), .order = Successors(now)};
  for (const Uid& uid : node_.Everyone()) {
    renew.vote_needed = voters_.VoteNeeded(now, uid);
    node_.peers[uid].dismissed |= !renew.vote_needed;
    node_.Send(uid, renew, out);
  }
}

// The voters that could take over, best first.
std::vector<Uid> Leadership::Successors(Instant now) const {
  std::vector<const Peer*> able;
  for (const Uid& uid : node_.state().config.Voters()) {
    const auto it = node_.peers.find(uid);
    if (uid != node_.settings.uid && it != node_.peers.end() && it->second.can_lead &&
        it->second.AckedWithin(now, node_.settings.timers.suspect)) {
      able.push_back(&it->second);
    }
  }
  std::sort(able.begin(), able.end(), [](const Peer* a, const Peer* b) { return Better(a->rank, b->rank); });
  std::vector<Uid> uids;
  for (const Peer* peer : able) {
    uids.push_back(peer->rank.uid);
  }
  return uids;
}

void Leadership::OnRenewAck(Instant now, const Uid& from, Term term, const RenewAck& ack, Outbox& out) {
  if (node_.role != Role::kLeader || term != node_.state().term || ack.sent_at > node_.lease.renewed_at() ||
      ack.sent_at < node_.lease.elected_at()) {
    return;
  }
  node_.lease.Grant(from, ack.sent_at, ack.promise);
  Peer& peer = node_.peers[from];
  if (!peer.alive_since || !peer.AckedWithin(now, node_.settings.timers.suspect)) {
    peer.alive_since = now;
  }
  peer.acked_at = now;
  peer.config = std::max(peer.config, ack.config);
  peer.can_lead = ack.can_lead;
  if (peer.stopping && !ack.stopping) {
    peer.restarted_at = now;
  }
  peer.stopping = ack.stopping;
  peer.dismissed &= ack.stopping;
  peer.rank = ack.rank;
  peer.rank.uid = from;
  if (ack.config < node_.disk.durable().config.id && node_.disk.ConfigIsDurable()) {
    node_.Send(from, ConfigPush{node_.disk.durable().config}, out);
  }
  UpdateGate(now, out);
  TickVoters(now, out);
}

void Leadership::UpdateGate(Instant now, Outbox& out) {
  if (node_.role != Role::kLeader || now < node_.lease.barrier() || node_.data_plane != DataPlane::kReady) {
    return;
  }
  if (node_.lease.Extend(now, node_.LeaseUntil())) {
    out.gate = Gate{node_.lease.word(), node_.state().term};
  }
  const bool active = node_.Active(now);
  if (active != was_active_) {
    was_active_ = active;
    node_.Emit(out, active ? Event::Kind::kActive : Event::Kind::kLapsed);
  }
}

void Leadership::TickLeader(Instant now, Outbox& out) {
  barrier_passed_ = now >= node_.lease.barrier();
  const Duration lease = LeaseOf(node_.settings.timers.promise);
  // Two leases have passed without a quorum. This is checked before the next Renew, which counts as our own ack.
  if (now > std::max(node_.LeaseUntil(), node_.lease.elected_at() + lease) + lease) {
    StandDown(now, "no quorum of voters is reachable", out);
    return;
  }
  TickVoters(now, out);
  if (node_.role != Role::kLeader) {
    return;  // we have begun to hand over, so this term sends no more Renews
  }
  if (now - node_.lease.renewed_at() >= node_.settings.timers.renew) {
    SendRenews(now, out);
  }
  UpdateGate(now, out);
}

// Nothing is released. The promises to us run out.
void Leadership::StandDown(Instant now, std::string why, Outbox& out) {
  node_.CloseGate(now, out);
  node_.Emit(out, Event::Kind::kStoodDown, std::move(why));
  node_.heard.reset();
  node_.lease.End(node_.state().term);
  node_.ToFollower(now + node_.settings.timers.suspect + node_.CampaignDelay());
}

void Leadership::TickVoters(Instant now, Outbox& out) {
  if (node_.role != Role::kLeader || now < node_.lease.barrier() || voters_.AwaitsOtherStops(now)) {
    return;
  }
  const Slot* own = node_.state().config.Find(node_.settings.uid);
  if (own != nullptr && (own->leaving || node_.stopping_since) && now >= handover_after_ && voters_.ConfigOnQuorum()) {
    if (Uid target = BestTarget(now); !target.empty()) {
      handover_after_ = now + kTransferTimeout * 2;
      BeginClose(now, std::move(target), out);
      return;
    }
  }
  voters_.Advance(now, out);
}

// Sends the config that is on our own disk, never a newer one.
void Leadership::PushConfig(Outbox& out) {
  for (const Uid& uid : node_.Everyone()) {
    node_.Send(uid, ConfigPush{node_.disk.durable().config}, out);
  }
}

void Leadership::OnConfigAck(const Uid& from, Term term, const ConfigAck& ack) {
  if (node_.role == Role::kLeader && term == node_.state().term) {
    Peer& peer = node_.peers[from];
    peer.config = std::max(peer.config, ack.config);
  }
}

Instant Leadership::NextDeadline() const {
  if (node_.role == Role::kDraining) {
    return closing_.end;
  }
  return std::min(node_.lease.renewed_at() + node_.settings.timers.renew,
                  barrier_passed_ ? Instant::Never() : node_.lease.barrier());
}

}  // namespace aurora::election
