// Campaigns: whom a candidate asks, what a voter answers, and what a vote leads to.
#include <algorithm>
#include <utility>

#include "controlplane/cluster/election/election.h"

namespace aurora::election {

// Only a leader can move votes. If all voters stop, one of them must lead, or the votes would end with them.
bool Election::MayLeadToPassVotes(Instant now) const {
  return node_.stopping_since.has_value() && node_.settings.kind == Kind::kNode && node_.Voter() && DiskOk(now) &&
         voters_.HasMemberWithoutVote();
}

void Election::TickCampaign(Instant now, Outbox& out) {
  if (node_.role == Role::kFollower) {
    if (now < node_.turn.Due()) {
      return;
    }
    const Timers& timers = node_.settings.timers;
    if (MayLeadToPassVotes(now)) {
      if (const Instant due = node_.led_at + timers.suspect * 3 / 2; now < due) {  // Voters that stay go first.
        node_.turn.Set(due + node_.CampaignDelay());
        return;
      }
    } else if (!node_.CanLead(now) || !node_.Voter()) {
      node_.turn.Set(now + timers.suspect);
      return;
    }
    StartPreVote(now, out);
    return;
  }
  if (now >= node_.campaign.end()) {
    GiveUp(now);
    return;
  }
  if (now < node_.campaign.ask_at()) {
    return;
  }
  const bool pre_vote = node_.role == Role::kPreCandidate;
  node_.campaign.AskAgainAt(now +
                            (pre_vote ? node_.settings.timers.rank_slot : node_.settings.timers.vote_timeout / 2));
  for (const Uid& uid : node_.state().config.Voters()) {
    if (uid == node_.settings.uid || !node_.campaign.Open(uid)) {
      continue;
    }
    if (pre_vote) {
      node_.Send(uid, PreVote{node_.campaign.term(), node_.state().config.id, node_.OwnRank()}, out);
    } else if (node_.campaign.VotedForSelf(node_.settings.uid)) {
      node_.Send(uid, Vote{node_.state().config.id, node_.campaign.released()}, out);
    }
  }
}

void Election::GiveUp(Instant now) {
  node_.ToFollower(now + node_.settings.timers.rank_slot / 2 + node_.CampaignDelay());
}

void Election::StartPreVote(Instant now, Outbox& out) {
  node_.role = Role::kPreCandidate;
  const Instant end = now + node_.settings.timers.vote_timeout;
  node_.campaign.Begin(node_.campaign.NextTerm(node_.state().term), 0, now, end);
  node_.campaign.VoteForSelf(node_.settings.uid, now, end);
  if (node_.campaign.Count(node_.state().config) == Campaign::Result::kWon) {
    StartVote(now, node_.campaign.term(), 0);
  } else {
    TickCampaign(now, out);
  }
}

// Votes for ourselves. The others are asked once that vote is on disk.
void Election::StartVote(Instant now, Term term, Term released) {
  node_.ToFollower(Instant::Never());
  node_.role = Role::kCandidate;
  node_.leader.clear();
  node_.heard.reset();
  node_.turn.SupportNobody();
  Durable& state = node_.disk.Change();
  state.term = term;
  state.voted_for = node_.settings.uid;
  node_.lease.BeginBarrier();
  const Instant end = now + node_.settings.timers.vote_timeout;
  node_.campaign.Begin(term, released, end, end);
  node_.disk.Await({.step = Step::kCampaign, .term = term, .to = {}, .since = now, .renew_sent_at = {}, .config = {}});
}

// Our own vote is on disk.
void Election::AskVotes(Instant now, Outbox& out) {
  node_.campaign.VoteForSelf(node_.settings.uid, now, now + node_.settings.timers.vote_timeout);
  CountVotes(now, out);
  if (node_.role == Role::kCandidate) {
    TickCampaign(now, out);
  }
}

void Election::CountVotes(Instant now, Outbox& out) {
  switch (node_.campaign.Count(node_.state().config)) {
    case Campaign::Result::kOpen:
      return;
    case Campaign::Result::kLost:
      GiveUp(now);
      return;
    case Campaign::Result::kWon:
      if (node_.role == Role::kPreCandidate) {
        StartVote(now, node_.campaign.term(), 0);
      } else {
        leadership_.BecomeLeader(now, out);
      }
      return;
  }
}

Deny Election::JudgePreVote(Instant now, const Uid& from, const PreVote& ask) const {
  if (ask.config < node_.state().config.id) {
    return Deny::kStaleConfig;
  }
  if (ask.next_term <= node_.state().term) {
    return Deny::kStaleTerm;
  }
  if (!DiskOk(now)) {
    return Deny::kDisk;
  }
  if (node_.role == Role::kDraining ||
      (node_.role == Role::kLeader &&
       (node_.LeaseUntil() > now || now < node_.lease.elected_at() + node_.settings.timers.suspect))) {
    return Deny::kHeardLeader;
  }
  if (node_.heard && now - *node_.heard < node_.settings.timers.suspect * 6 / 10) {
    return Deny::kHeardLeader;
  }
  if (node_.role == Role::kCandidate) {
    return Deny::kBackedBetter;
  }
  const Candidate candidate{ask.config, ask.rank};
  const bool we_go_first =
      node_.role == Role::kPreCandidate && Candidate{node_.state().config.id, node_.OwnRank()}.Before(candidate);
  return we_go_first || node_.turn.SupportsBetterThan(now, from, candidate) ? Deny::kBackedBetter : Deny::kNone;
}

void Election::OnPreVote(Instant now, const Uid& from, const PreVote& ask, Outbox& out) {
  const Deny reason = JudgePreVote(now, from, ask);
  if (reason == Deny::kNone) {
    if (node_.role == Role::kPreCandidate) {
      GiveUp(now);
    }
    Rank rank = ask.rank;
    rank.uid = from;
    node_.turn.Support({ask.config, std::move(rank)}, now + node_.settings.timers.defer, false);
  }
  node_.Send(from, PreVoteReply{ask.next_term, reason == Deny::kNone, reason}, out);
  PassOnConfig(from, ask.config, out);
}

// Sends our config to a candidate that has an older one. Otherwise the newer config might exist only on nodes that
// cannot campaign, such as a witness.
void Election::PassOnConfig(const Uid& to, const ConfigId& theirs, Outbox& out) {
  if (theirs < node_.disk.durable().config.id && node_.disk.ConfigIsDurable()) {
    node_.Send(to, ConfigPush{node_.disk.durable().config}, out);
  }
}

void Election::OnPreVoteReply(Instant now, const Uid& from, Term term, const PreVoteReply& reply, Outbox& out) {
  if (node_.role != Role::kPreCandidate || reply.next_term != node_.campaign.term()) {
    return;
  }
  if (reply.granted) {
    node_.campaign.OnVote(from);
  } else {
    node_.campaign.HeardOf(term);
    // A voter that has just heard the leader is asked again soon: its last Renew may have arrived later than ours.
    if (reply.reason != Deny::kHeardLeader) {
      node_.campaign.OnDenial(from);
    }
  }
  CountVotes(now, out);
}

Deny Election::JudgeVote(Instant now, const Uid& from, Term term, const Vote& ask) const {
  if (ask.config < node_.state().config.id) {
    return Deny::kStaleConfig;
  }
  if (ask.config == node_.state().config.id && !node_.state().config.Votes(from)) {
    return Deny::kNotVoter;
  }
  if (term < node_.state().term) {
    return Deny::kStaleTerm;
  }
  if (!DiskOk(now)) {
    return Deny::kDisk;
  }
  const Uid& taken = node_.state().voted_for.empty() ? node_.leader : node_.state().voted_for;
  if (term == node_.state().term && !taken.empty() && taken != from) {
    return Deny::kVoted;
  }
  return Deny::kNone;
}

void Election::OnVote(Instant now, const Uid& from, Term term, const Vote& ask, Outbox& out) {
  const Deny reason = JudgeVote(now, from, term, ask);
  if (reason != Deny::kNone) {
    node_.Send(from, VoteReply{.asked = term, .granted = false, .reason = reason, .promise_remaining = {}}, out);
    PassOnConfig(from, ask.config, out);
    return;
  }
  if (term > node_.state().term) {
    node_.AdoptTerm(now, term, out);  // closes our gate and ends our acks to older terms
  }
  node_.lease.Release(ask.released);
  if (node_.role == Role::kPreCandidate) {
    GiveUp(now);
  }
  if (node_.state().voted_for != from) {
    node_.disk.Change().voted_for = from;
    node_.turn.Support({ask.config, Rank{.uid = from}}, now + node_.settings.timers.defer, true);
  }
  const bool on_disk = node_.disk.durable().term == term && node_.disk.durable().voted_for == from;
  node_.disk.Await({.step = Step::kVoteReply,
                    .term = term,
                    .to = from,
                    .since = now,
                    .renew_sent_at = {},
                    .config = node_.state().config.id},
                   on_disk);
}

void Election::OnVoteReply(Instant now, const Uid& from, Term term, const VoteReply& reply, Outbox& out) {
  if (!reply.granted) {
    OnTermNotice(now, from, term, out);
  }
  if (node_.role != Role::kCandidate || reply.asked != node_.state().term ||
      !node_.campaign.VotedForSelf(node_.settings.uid)) {
    return;
  }
  if (reply.granted) {
    node_.campaign.OnVote(from);
    node_.lease.RaiseBarrier(now + reply.promise_remaining);
  } else {
    node_.campaign.OnDenial(from);
  }
  CountVotes(now, out);
}

void Election::OnTransferNow(Instant now, const Uid& from, Term term, const TransferNow& transfer) {
  if (transfer.released) {
    node_.lease.Release(term);
  }
  const bool from_leader = node_.leader.empty() || node_.leader == from;
  if (from_leader) {
    node_.lease.End(term);
  }
  if (term != node_.state().term || node_.role == Role::kLeader || node_.role == Role::kDraining ||
      node_.role == Role::kCandidate || !from_leader || !node_.CanLead(now) || !node_.Voter()) {
    return;
  }
  StartVote(now, node_.campaign.NextTerm(node_.state().term), transfer.released ? term : 0);
}

}  // namespace aurora::election
