// Campaigns: whom a candidate asks, what a voter answers, and what a vote leads to.
#include <algorithm>
#include <utility>

#include "controlplane/cluster/election/election.h"

namespace aurora::election {

void Election::TickCampaign(Instant now, Outbox& out) {
  if (role_ == Role::kFollower) {
    if (now < turn_.Due()) {
      return;
    }
    if (!CanLead(now) || !Voter()) {
      turn_.Set(now + settings_.timers.suspect);
      return;
    }
    StartPreVote(now, out);
    return;
  }
  if (now >= campaign_.end()) {
    GiveUp(now);
    return;
  }
  if (now < campaign_.ask_at()) {
    return;
  }
  const bool pre_vote = role_ == Role::kPreCandidate;
  campaign_.AskAgainAt(now + (pre_vote ? settings_.timers.rank_slot : settings_.timers.vote_timeout / 2));
  for (const Uid& uid : state().config.Voters()) {
    if (uid == settings_.uid || !campaign_.Open(uid)) {
      continue;
    }
    if (pre_vote) {
      Send(uid, PreVote{campaign_.term(), state().config.id, OwnRank()}, out);
    } else if (campaign_.VotedForSelf(settings_.uid)) {
      Send(uid, Vote{state().config.id, campaign_.released()}, out);
    }
  }
}

void Election::GiveUp(Instant now) {
  ToFollower(now + settings_.timers.rank_slot / 2 + CampaignDelay());
}

void Election::StartPreVote(Instant now, Outbox& out) {
  role_ = Role::kPreCandidate;
  const Instant end = now + settings_.timers.vote_timeout;
  campaign_.Begin(campaign_.NextTerm(state().term), 0, now, end);
  campaign_.VoteForSelf(settings_.uid, now, end);
  if (campaign_.Count(state().config) == Campaign::Result::kWon) {
    StartVote(now, campaign_.term(), 0);
  } else {
    TickCampaign(now, out);
  }
}

// Votes for ourselves. The others are asked once that vote is on disk.
void Election::StartVote(Instant now, Term term, Term released) {
  ToFollower(Instant::Never());
  role_ = Role::kCandidate;
  leader_.clear();
  heard_.reset();
  turn_.SupportNobody();
  Durable& state = disk_.Change();
  state.term = term;
  state.voted_for = settings_.uid;
  lease_.BeginBarrier();
  const Instant end = now + settings_.timers.vote_timeout;
  campaign_.Begin(term, released, end, end);
  disk_.Await({.step = Step::kCampaign, .term = term, .to = {}, .since = now, .renew_sent_at = {}, .config = {}});
}

// Our own vote is on disk.
void Election::AskVotes(Instant now, Outbox& out) {
  campaign_.VoteForSelf(settings_.uid, now, now + settings_.timers.vote_timeout);
  CountVotes(now, out);
  if (role_ == Role::kCandidate) {
    TickCampaign(now, out);
  }
}

void Election::CountVotes(Instant now, Outbox& out) {
  switch (campaign_.Count(state().config)) {
    case Campaign::Result::kOpen:
      return;
    case Campaign::Result::kLost:
      GiveUp(now);
      return;
    case Campaign::Result::kWon:
      if (role_ == Role::kPreCandidate) {
        StartVote(now, campaign_.term(), 0);
      } else {
        BecomeLeader(now, out);
      }
      return;
  }
}

Deny Election::JudgePreVote(Instant now, const Uid& from, const PreVote& ask) const {
  if (ask.config < state().config.id) {
    return Deny::kStaleConfig;
  }
  if (ask.next_term <= state().term) {
    return Deny::kStaleTerm;
  }
  if (!DiskOk(now)) {
    return Deny::kDisk;
  }
  if (role_ == Role::kDraining ||
      (role_ == Role::kLeader && (LeaseUntil() > now || now < lease_.elected_at() + settings_.timers.suspect))) {
    return Deny::kHeardLeader;
  }
  if (heard_ && now - *heard_ < settings_.timers.suspect * 6 / 10) {
    return Deny::kHeardLeader;
  }
  if (role_ == Role::kCandidate) {
    return Deny::kBackedBetter;
  }
  const Candidate candidate{ask.config, ask.rank};
  const bool we_go_first = role_ == Role::kPreCandidate && Candidate{state().config.id, OwnRank()}.Before(candidate);
  return we_go_first || turn_.SupportsBetterThan(now, from, candidate) ? Deny::kBackedBetter : Deny::kNone;
}

void Election::OnPreVote(Instant now, const Uid& from, const PreVote& ask, Outbox& out) {
  const Deny reason = JudgePreVote(now, from, ask);
  if (reason == Deny::kNone) {
    if (role_ == Role::kPreCandidate) {
      GiveUp(now);
    }
    Rank rank = ask.rank;
    rank.uid = from;
    turn_.Support({ask.config, std::move(rank)}, now + settings_.timers.defer, false);
  }
  Send(from, PreVoteReply{ask.next_term, reason == Deny::kNone, reason}, out);
  PassOnConfig(from, ask.config, out);
}

// Sends our config to a candidate that has an older one. Otherwise the newer config might exist only on nodes that
// cannot campaign, such as a witness.
void Election::PassOnConfig(const Uid& to, const ConfigId& theirs, Outbox& out) {
  if (theirs < disk_.durable().config.id && disk_.ConfigIsDurable()) {
    Send(to, ConfigPush{disk_.durable().config}, out);
  }
}

void Election::OnPreVoteReply(Instant now, const Uid& from, Term term, const PreVoteReply& reply, Outbox& out) {
  if (role_ != Role::kPreCandidate || reply.next_term != campaign_.term()) {
    return;
  }
  if (reply.granted) {
    campaign_.OnVote(from);
  } else {
    campaign_.HeardOf(term);
    // A voter that has just heard the leader is asked again soon: its last Renew may have arrived later than ours.
    if (reply.reason != Deny::kHeardLeader) {
      campaign_.OnDenial(from);
    }
  }
  CountVotes(now, out);
}

Deny Election::JudgeVote(Instant now, const Uid& from, Term term, const Vote& ask) const {
  if (ask.config < state().config.id) {
    return Deny::kStaleConfig;
  }
  if (ask.config == state().config.id && !state().config.Votes(from)) {
    return Deny::kNotVoter;
  }
  if (term < state().term) {
    return Deny::kStaleTerm;
  }
  if (!DiskOk(now)) {
    return Deny::kDisk;
  }
  const Uid& taken = state().voted_for.empty() ? leader_ : state().voted_for;
  if (term == state().term && !taken.empty() && taken != from) {
    return Deny::kVoted;
  }
  return Deny::kNone;
}

void Election::OnVote(Instant now, const Uid& from, Term term, const Vote& ask, Outbox& out) {
  const Deny reason = JudgeVote(now, from, term, ask);
  if (reason != Deny::kNone) {
    Send(from, VoteReply{.asked = term, .granted = false, .reason = reason, .promise_remaining = {}}, out);
    PassOnConfig(from, ask.config, out);
    return;
  }
  if (term > state().term) {
    AdoptTerm(now, term, out);  // closes our gate and ends our acks to older terms
  }
  lease_.Release(ask.released);
  if (role_ == Role::kPreCandidate) {
    GiveUp(now);
  }
  if (state().voted_for != from) {
    disk_.Change().voted_for = from;
    turn_.Support({ask.config, Rank{.uid = from}}, now + settings_.timers.defer, true);
  }
  const bool on_disk = disk_.durable().term == term && disk_.durable().voted_for == from;
  disk_.Await({.step = Step::kVoteReply,
               .term = term,
               .to = from,
               .since = now,
               .renew_sent_at = {},
               .config = state().config.id},
              on_disk);
}

void Election::OnVoteReply(Instant now, const Uid& from, Term term, const VoteReply& reply, Outbox& out) {
  if (!reply.granted) {
    OnTermNotice(now, from, term, out);
  }
  if (role_ != Role::kCandidate || reply.asked != state().term || !campaign_.VotedForSelf(settings_.uid)) {
    return;
  }
  if (reply.granted) {
    campaign_.OnVote(from);
    lease_.RaiseBarrier(now + reply.promise_remaining);
  } else {
    campaign_.OnDenial(from);
  }
  CountVotes(now, out);
}

void Election::OnTransferNow(Instant now, const Uid& from, Term term, const TransferNow& transfer) {
  if (transfer.released) {
    lease_.Release(term);
  }
  const bool from_leader = leader_.empty() || leader_ == from;
  if (from_leader) {
    lease_.End(term);
  }
  if (term != state().term || role_ == Role::kLeader || role_ == Role::kDraining || role_ == Role::kCandidate ||
      !from_leader || !CanLead(now) || !Voter()) {
    return;
  }
  StartVote(now, campaign_.NextTerm(state().term), transfer.released ? term : 0);
}

}  // namespace aurora::election
