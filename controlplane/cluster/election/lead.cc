// The leader's side: Renews, the lease that their acks grant, and the word in the role page.
#include <algorithm>
#include <utility>

#include "controlplane/cluster/election/election.h"

namespace aurora::election {

void Election::BecomeLeader(Instant now, Outbox& out) {
  role_ = Role::kLeader;
  leader_ = settings_.uid;
  lease_.BeginTerm(now);
  was_active_ = false;
  barrier_passed_ = false;
  handover_after_ = now;
  for (auto& [uid, peer] : peers_) {
    peer.BeginTerm();
  }
  // The config gets our term. Later changes must start from a config of this term.
  disk_.Change().config.id = {state().term, state().config.id.version + 1};
  config_taken_at_ = now;
  Emit(out, Event::Kind::kElected);
  SendRenews(now, out);
  UpdateGate(now, out);
}

void Election::SendRenews(Instant now, Outbox& out) {
  lease_.Renewed(now);
  led_at_ = now;
  Renew renew{.sent_at = now, .active = Active(now), .order = Successors(now)};
  for (const Uid& uid : Everyone()) {
    renew.vote_needed = VoteNeeded(now, uid);
    peers_[uid].dismissed |= !renew.vote_needed;
    Send(uid, renew, out);
  }
}

// The voters that could take over, best first.
std::vector<Uid> Election::Successors(Instant now) const {
  std::vector<const Peer*> able;
  for (const Uid& uid : state().config.Voters()) {
    const auto it = peers_.find(uid);
    if (uid != settings_.uid && it != peers_.end() && it->second.can_lead &&
        it->second.AckedWithin(now, settings_.timers.suspect)) {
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

void Election::OnRenewAck(Instant now, const Uid& from, Term term, const RenewAck& ack, Outbox& out) {
  if (role_ != Role::kLeader || term != state().term || ack.sent_at > lease_.renewed_at() ||
      ack.sent_at < lease_.elected_at()) {
    return;
  }
  lease_.Grant(from, ack.sent_at, ack.promise);
  Peer& peer = peers_[from];
  if (!peer.alive_since || !peer.AckedWithin(now, settings_.timers.suspect)) {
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
  if (ack.config < disk_.durable().config.id && disk_.ConfigIsDurable()) {
    Send(from, ConfigPush{disk_.durable().config}, out);
  }
  UpdateGate(now, out);
  TickVoters(now, out);
}

void Election::UpdateGate(Instant now, Outbox& out) {
  if (role_ != Role::kLeader || now < lease_.barrier() || data_plane_ != DataPlane::kReady) {
    return;
  }
  if (lease_.Extend(now, LeaseUntil())) {
    out.gate = Gate{lease_.word(), state().term};
  }
  const bool active = Active(now);
  if (active != was_active_) {
    was_active_ = active;
    Emit(out, active ? Event::Kind::kActive : Event::Kind::kLapsed);
  }
}

void Election::CloseGate(Instant now, Outbox& out) {
  lease_.Close(now, state().term);
  was_active_ = false;
  out.gate = Gate{};
}

void Election::TickLeader(Instant now, Outbox& out) {
  barrier_passed_ = now >= lease_.barrier();
  const Duration lease = LeaseOf(settings_.timers.promise);
  // Two leases have passed without a quorum. This is checked before the next Renew, which counts as our own ack.
  if (now > std::max(LeaseUntil(), lease_.elected_at() + lease) + lease) {
    StandDown(now, "no quorum of voters is reachable", out);
    return;
  }
  TickVoters(now, out);
  if (role_ != Role::kLeader) {
    return;  // we have begun to hand over, so this term sends no more Renews
  }
  if (now - lease_.renewed_at() >= settings_.timers.renew) {
    SendRenews(now, out);
  }
  UpdateGate(now, out);
}

// Nothing is released. The promises to us run out.
void Election::StandDown(Instant now, std::string why, Outbox& out) {
  CloseGate(now, out);
  Emit(out, Event::Kind::kStoodDown, std::move(why));
  heard_.reset();
  lease_.End(state().term);
  ToFollower(now + settings_.timers.suspect + CampaignDelay());
}

}  // namespace aurora::election
