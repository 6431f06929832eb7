#include "controlplane/cluster/election/election.h"

#include <algorithm>
#include <utility>

#include "shared/base/check.h"

namespace aurora::election {

Election::Election(Settings settings, Durable durable, uint64_t seed)
    : settings_(std::move(settings)), rng_(seed), disk_(std::move(durable)), lease_(settings_.timers.promise) {
  AURORA_CHECK(Validate(settings_.timers).ok());
  AURORA_CHECK(!settings_.uid.empty());
}

void Election::Start(Instant now, Outbox& out) {
  role_ = Role::kHoldoff;
  holdoff_until_ = now + kLargestPromise;
  out.gate = Gate{};
  Finish(now, out);
}

void Election::Receive(Instant now, const Uid& from, const Message& message, Outbox& out) {
  Peer& peer = peers_[from];
  peer.announced = std::max(peer.announced, message.term);
  // During the holdoff every message is treated as lost.
  if (from == settings_.uid || peer.rolled_back || role_ == Role::kHoldoff) {
    return;
  }
  const Term term = message.term;
  if (const auto* renew = std::get_if<Renew>(&message.body)) {
    OnRenew(now, from, term, *renew, out);
  } else if (const auto* ack = std::get_if<RenewAck>(&message.body)) {
    OnRenewAck(now, from, term, *ack, out);
  } else if (const auto* pre_vote = std::get_if<PreVote>(&message.body)) {
    OnPreVote(now, from, *pre_vote, out);
  } else if (const auto* pre_vote_reply = std::get_if<PreVoteReply>(&message.body)) {
    OnPreVoteReply(now, from, term, *pre_vote_reply, out);
  } else if (const auto* vote = std::get_if<Vote>(&message.body)) {
    OnVote(now, from, term, *vote, out);
  } else if (const auto* vote_reply = std::get_if<VoteReply>(&message.body)) {
    OnVoteReply(now, from, term, *vote_reply, out);
  } else if (const auto* release = std::get_if<LeaseRelease>(&message.body)) {
    OnRelease(now, from, term, *release);
  } else if (const auto* transfer = std::get_if<TransferNow>(&message.body)) {
    OnTransferNow(now, from, term, *transfer);
  } else if (const auto* push = std::get_if<ConfigPush>(&message.body)) {
    OnConfigPush(now, from, *push, out);
  } else if (const auto* config_ack = std::get_if<ConfigAck>(&message.body)) {
    OnConfigAck(from, term, *config_ack);
  } else {
    OnTermNotice(now, from, term, out);
  }
  Finish(now, out);
}

void Election::Tick(Instant now, Outbox& out) {
  disk_.Tick(now);
  if (disk_.ShouldReport(now)) {
    Emit(out, Event::Kind::kDiskFailed, "a write takes longer than " + std::to_string(kDiskTimeout.millis()) + " ms");
  }
  if (role_ == Role::kHoldoff && now >= holdoff_until_) {
    // The only voter waits for nobody.
    const bool alone = Voter() && state().config.VoterCount() == 1;
    led_at_ = now;
    ToFollower(alone ? now : now + settings_.timers.suspect + CampaignDelay());
  }
  switch (role_) {
    case Role::kHoldoff:
      break;
    case Role::kFollower:
    case Role::kPreCandidate:
    case Role::kCandidate:
      TickCampaign(now, out);
      break;
    case Role::kLeader:
      TickLeader(now, out);
      break;
    case Role::kDraining:
      if (now >= closing_.end) {
        EndClose(now, false, out);
      }
      break;
  }
  Finish(now, out);
}

Instant Election::NextDeadline() const {
  const Instant next = disk_.NextDeadline();
  switch (role_) {
    case Role::kHoldoff:
      return std::min(next, holdoff_until_);
    case Role::kFollower:
      return std::min(next, turn_.Due());
    case Role::kPreCandidate:
    case Role::kCandidate:
      return std::min({next, campaign_.end(), campaign_.ask_at()});
    case Role::kLeader:
      return std::min({next, lease_.renewed_at() + settings_.timers.renew,
                       barrier_passed_ ? Instant::Never() : lease_.barrier()});
    case Role::kDraining:
      return std::min(next, closing_.end);
  }
  return next;
}

void Election::AdoptTerm(Instant now, Term term, Outbox& out) {
  AURORA_CHECK(term > state().term);
  if (role_ == Role::kLeader || role_ == Role::kDraining) {
    CloseGate(now, out);
    Emit(out, Event::Kind::kStoodDown, "term " + std::to_string(term) + " has begun");
  }
  Durable& state = disk_.Change();
  state.term = term;
  state.voted_for.clear();
  leader_.clear();
  heard_.reset();
  ToFollower(now + settings_.timers.suspect + CampaignDelay());
}

void Election::ToFollower(Instant campaign_at) {
  role_ = Role::kFollower;
  turn_.Set(campaign_at);
  campaign_.Clear();
  lease_.ClearBarrier();
}

void Election::Send(const Uid& to, decltype(Message::body) body, Outbox& out) {
  out.messages.push_back({to, Message{disk_.durable().term, std::move(body)}});
}

void Election::Emit(Outbox& out, Event::Kind kind, std::string detail) const {
  out.events.push_back({kind, state().term, std::move(detail)});
}

Rank Election::OwnRank() const {
  constexpr uint32_t kLeavingPenalty = 1'000'000;
  const Slot* slot = state().config.Find(settings_.uid);
  const std::string leaders = leader_ == settings_.uid ? "" : ZoneOf(leader_);
  return {.priority = settings_.priority,
          .penalty = penalty_ + (slot != nullptr && slot->leaving ? kLeavingPenalty : 0),
          .preferred_zone = !leaders.empty() && !settings_.zone.empty() && settings_.zone != leaders,
          .uid = settings_.uid};
}

std::string Election::ZoneOf(const Uid& uid) const {
  const auto peer = peers_.find(uid);
  return uid == settings_.uid ? settings_.zone : peer == peers_.end() ? std::string() : peer->second.zone;
}

// The best successor suspects the leader first: the delay is the node's place times a slot, plus jitter.
Duration Election::CampaignDelay() {
  const int64_t place = turn_.Place(state().config, settings_.uid, leader_);
  const auto jitter = static_cast<int64_t>(rng_.Below(static_cast<uint64_t>(settings_.timers.jitter.micros()) + 1));
  return settings_.timers.rank_slot * place + Duration::Micros(jitter);
}

std::vector<Uid> Election::Everyone() const {
  std::vector<Uid> all;
  for (const auto& [uid, peer] : peers_) {
    if (uid != settings_.uid && (peer.member || state().config.Votes(uid))) {
      all.push_back(uid);
    }
  }
  return all;
}

bool Election::CanLead(Instant now) const {
  return settings_.kind == Kind::kNode && data_plane_ == DataPlane::kReady && DiskOk(now) && !stopping_since_;
}

void Election::SetMembers(Instant now, const std::vector<Member>& members, Outbox& out) {
  for (auto& [uid, peer] : peers_) {
    peer.member = false;
  }
  for (const Member& member : members) {
    if (member.uid != settings_.uid) {
      Peer& peer = peers_[member.uid];
      peer.member = true;
      peer.node_id = member.node_id;
      peer.region = member.region;
      peer.zone = member.zone;
    }
  }
  std::erase_if(peers_, [&](const auto& entry) {
    const auto& [uid, peer] = entry;
    const bool gone = !peer.member && !peer.rolled_back && !state().config.Votes(uid);
    if (gone) {
      lease_.Revoke(uid);
    }
    return gone;
  });
  for (const Uid& uid : state().config.Voters()) {
    peers_[uid];
  }
  Finish(now, out);
}

void Election::OnPeerTerm(Instant now, const Uid& uid, Term term, Outbox& out) {
  Peer& peer = peers_[uid];
  if (term < peer.announced && !std::exchange(peer.rolled_back, true)) {
    lease_.Revoke(uid);
    peer.acked_at.reset();
    Emit(out, Event::Kind::kRolledBack, uid);
  }
  peer.announced = std::max(peer.announced, term);
  Finish(now, out);
}

Uid Election::Leader(Instant now) const {
  if (role_ == Role::kLeader) {
    return settings_.uid;
  }
  return heard_ && now - *heard_ < settings_.timers.suspect ? leader_ : Uid();
}

std::string Election::Warning(Instant now) const {
  const Config& config = state().config;
  const size_t voters = config.VoterCount();
  if (config.slots.empty()) {
    return "no voters are known yet";
  }
  if (role_ != Role::kHoldoff && Voter() && Leader(now).empty() && now - led_at_ > kTransferTimeout) {
    return "no quorum of voters is reachable; if it is lost permanently: aurora-ctl voters unsafe-recover";
  }
  if (voters == 1 && !Everyone().empty()) {
    return "no automatic failover with two nodes: add a third or a witness";
  }
  if (voters % 2 == 0) {
    return "the voters are being changed";
  }
  return {};
}

}  // namespace aurora::election
