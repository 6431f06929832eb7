#include "controlplane/cluster/election/election.h"

#include <algorithm>
#include <utility>

#include "shared/base/check.h"
#include "shared/base/status.h"

namespace aurora::election {

Election::Election(Settings settings, Durable durable, uint64_t seed)
    : node_(std::move(settings), std::move(durable), seed) {
  AURORA_CHECK(Validate(node_.settings.timers).ok());
  AURORA_CHECK(!node_.settings.uid.empty());
}

void Election::Start(Instant now, Outbox& out) {
  node_.role = Role::kHoldoff;
  node_.holdoff_until = now + kLargestPromise;
  out.gate = Gate{};
  Finish(now, out);
}

void Election::Receive(Instant now, const Uid& from, const Message& message, Outbox& out) {
  Peer& peer = node_.peers[from];
  peer.announced = std::max(peer.announced, message.term);
  // During the holdoff every message is treated as lost.
  if (from == node_.settings.uid || peer.rolled_back || node_.role == Role::kHoldoff) {
    return;
  }
  const Term term = message.term;
  if (const auto* renew = std::get_if<Renew>(&message.body)) {
    OnRenew(now, from, term, *renew, out);
  } else if (const auto* ack = std::get_if<RenewAck>(&message.body)) {
    leadership_.OnRenewAck(now, from, term, *ack, out);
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
    leadership_.OnConfigAck(from, term, *config_ack);
  } else {
    OnTermNotice(now, from, term, out);
  }
  Finish(now, out);
}

void Election::Tick(Instant now, Outbox& out) {
  node_.disk.Tick(now);
  if (node_.disk.ShouldReport(now)) {
    node_.Emit(out, Event::Kind::kDiskFailed,
               "a write takes longer than " + std::to_string(kDiskTimeout.millis()) + " ms");
  }
  if (node_.role == Role::kHoldoff && now >= node_.holdoff_until) {
    // The only voter waits for nobody.
    const bool alone = node_.Voter() && node_.state().config.VoterCount() == 1;
    node_.led_at = now;
    node_.ToFollower(alone ? now : now + node_.settings.timers.suspect + node_.CampaignDelay());
  }
  switch (node_.role) {
    case Role::kHoldoff:
      break;
    case Role::kFollower:
    case Role::kPreCandidate:
    case Role::kCandidate:
      TickCampaign(now, out);
      break;
    case Role::kLeader:
      leadership_.TickLeader(now, out);
      break;
    case Role::kDraining:
      leadership_.TickDraining(now, out);
      break;
  }
  Finish(now, out);
}

Instant Election::NextDeadline() const {
  const Instant next = node_.disk.NextDeadline();
  switch (node_.role) {
    case Role::kHoldoff:
      return std::min(next, node_.holdoff_until);
    case Role::kFollower:
      return std::min(next, node_.turn.Due());
    case Role::kPreCandidate:
    case Role::kCandidate:
      return std::min({next, node_.campaign.end(), node_.campaign.ask_at()});
    case Role::kLeader:
    case Role::kDraining:
      return std::min(next, leadership_.NextDeadline());
  }
  return next;
}

void Election::SetMembers(Instant now, const std::vector<Member>& members, Outbox& out) {
  for (auto& [uid, peer] : node_.peers) {
    peer.member = false;
  }
  for (const Member& member : members) {
    if (member.uid != node_.settings.uid) {
      Peer& peer = node_.peers[member.uid];
      peer.member = true;
      peer.node_id = member.node_id;
      peer.region = member.region;
      peer.zone = member.zone;
    }
  }
  std::erase_if(node_.peers, [&](const auto& entry) {
    const auto& [uid, peer] = entry;
    const bool gone = !peer.member && !peer.rolled_back && !node_.state().config.Votes(uid);
    if (gone) {
      node_.lease.Revoke(uid);
    }
    return gone;
  });
  for (const Uid& uid : node_.state().config.Voters()) {
    node_.peers[uid];
  }
  Finish(now, out);
}

void Election::OnPeerTerm(Instant now, const Uid& uid, Term term, Outbox& out) {
  Peer& peer = node_.peers[uid];
  if (term < peer.announced && !std::exchange(peer.rolled_back, true)) {
    node_.lease.Revoke(uid);
    peer.acked_at.reset();
    node_.Emit(out, Event::Kind::kRolledBack, uid);
  }
  peer.announced = std::max(peer.announced, term);
  Finish(now, out);
}

Uid Election::Leader(Instant now) const {
  if (node_.role == Role::kLeader) {
    return node_.settings.uid;
  }
  return node_.heard && now - *node_.heard < node_.settings.timers.suspect ? node_.leader : Uid();
}

std::string Election::Warning(Instant now) const {
  const Config& config = node_.state().config;
  const size_t voters = config.VoterCount();
  if (config.slots.empty()) {
    return "no voters are known yet";
  }
  if (node_.role != Role::kHoldoff && node_.Voter() && Leader(now).empty() && now - node_.led_at > kTransferTimeout) {
    return "no quorum of voters is reachable; if it is lost permanently: aurora-ctl voters unsafe-recover";
  }
  if (voters == 1 && !node_.Everyone().empty()) {
    return "no automatic failover with two nodes: add a third or a witness";
  }
  if (voters % 2 == 0) {
    return "the voters are being changed";
  }
  return {};
}

void Election::BeginStop(Instant now) {
  node_.stopping_since = node_.stopping_since.value_or(now);
  if (node_.role == Role::kPreCandidate || node_.role == Role::kCandidate) {
    GiveUp(now);
  }
}

bool Election::MayStop(Instant now) const {
  if (node_.role == Role::kLeader || node_.role == Role::kDraining) {
    return node_.role == Role::kLeader && !voters_.AwaitsSuccessor(now);
  }
  if (!Leader(now).empty()) {
    return !node_.vote_needed;
  }
  const bool others_vote = node_.Voter() && node_.state().config.VoterCount() > 1;
  return !others_vote || now - std::max(node_.led_at, node_.stopping_since.value_or(now)) >= kElectionWait;
}

void Election::OnGateClosed(Instant now, uint64_t close, Outbox& out) {
  leadership_.OnClosed(now, close, out);
  Finish(now, out);
}

void Election::SetDataPlane(Instant now, DataPlane data_plane, Outbox& out) {
  // A node that leads or campaigns without a ready data plane only passes votes on, and its gate is not open.
  const DataPlane before = std::exchange(node_.data_plane, data_plane);
  if ((before == DataPlane::kReady) == (data_plane == DataPlane::kReady)) {
    return;
  }
  if (data_plane == DataPlane::kReady) {
    if (node_.role == Role::kFollower && !node_.heard) {
      const bool alone = node_.Voter() && node_.state().config.VoterCount() == 1;
      node_.turn.SetNoLaterThan(alone ? now : now + node_.CampaignDelay());
    }
  } else if (node_.role == Role::kLeader) {
    // A frozen data plane cannot acknowledge a close, and it may continue later. So nothing is released.
    if (data_plane != DataPlane::kFrozen && leadership_.MayRelease(now)) {
      leadership_.BeginClose(now, leadership_.BestTarget(now), out);
    } else {
      leadership_.StandDown(now, "the data plane cannot serve", out);
    }
  } else if (node_.role == Role::kPreCandidate || node_.role == Role::kCandidate) {
    GiveUp(now);
  }
  Finish(now, out);
}

absl::Status Election::UnsafeRecover(Instant now, Outbox& out) {
  if (node_.role == Role::kLeader || node_.role == Role::kDraining) {
    return FailedPrecondition("this node is the leader: no recovery is needed");
  }
  if (node_.role == Role::kHoldoff) {
    return Unavailable("this node has just started; try again in a moment");
  }
  if (node_.settings.kind != Kind::kNode) {
    return FailedPrecondition("a witness cannot serve: run this on a node");
  }
  node_.AdoptTerm(now, node_.campaign.NextTerm(node_.state().term), out);
  node_.disk.Change().config = {.id = {node_.state().term, node_.state().config.id.version + 1},
                           .slots = {{.node_id = node_.settings.node_id, .uid = node_.settings.uid}}};
  // By the end of this time, every lease that another node may still hold has run out.
  node_.turn.Set(now);
  node_.turn.Defer(now + kLargestPromise * 11 / 10);
  node_.Emit(out, Event::Kind::kConfig, "unsafe-recover");
  Finish(now, out);
  return absl::OkStatus();
}

absl::Status Election::PassVoteOn(Instant now, Outbox& out) {
  AURORA_RETURN_IF_ERROR(voters_.PassVoteOn(now, out));
  Finish(now, out);
  return absl::OkStatus();
}

absl::Status Election::Transfer(Instant now, std::string_view node_id, Outbox& out) {
  AURORA_RETURN_IF_ERROR(leadership_.BeginTransfer(now, node_id, out));
  Finish(now, out);
  return absl::OkStatus();
}

absl::Status Election::AddVoters(Instant now, std::string_view a, std::string_view b, Outbox& out) {
  AURORA_RETURN_IF_ERROR(voters_.Add(now, a, b, out));
  Finish(now, out);
  return absl::OkStatus();
}

absl::Status Election::RemoveVoters(Instant now, std::string_view a, std::string_view b, Outbox& out) {
  AURORA_RETURN_IF_ERROR(voters_.Remove(now, a, b, out));
  Finish(now, out);
  return absl::OkStatus();
}

}  // namespace aurora::election
