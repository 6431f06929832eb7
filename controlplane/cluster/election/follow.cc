// The voter's side: its promises to a leader, and the configs it accepts.
#include <utility>

#include "controlplane/cluster/election/election.h"

namespace aurora::election {

void Election::OnRenew(Instant now, const Uid& from, Term term, const Renew& renew, Outbox& out) {
  if (term < node_.state().term) {
    if (node_.disk.durable().term > term) {
      node_.Send(from, TermNotice{}, out);
    }
    return;
  }
  if (term > node_.state().term) {
    node_.AdoptTerm(now, term, out);
  }
  if (node_.lease.Ended(term)) {
    return;  // this Renew was sent before its term ended
  }
  if (node_.role == Role::kLeader || node_.role == Role::kDraining || (!node_.leader.empty() && node_.leader != from)) {
    node_.Emit(out, Event::Kind::kTwoLeaders, from);
    return;
  }
  if (node_.leader.empty()) {
    node_.leader = from;
    node_.Emit(out, Event::Kind::kLeader, from);
  }
  node_.vote_needed = renew.vote_needed;
  node_.turn.SetOrder(renew.order);
  node_.turn.SupportNobody();
  node_.ToFollower(now + node_.settings.timers.suspect + node_.CampaignDelay());
  node_.heard = now;
  node_.led_at = now;
  node_.lease.MakePromise(now + node_.settings.timers.promise, term);
  // The ack names the term, so the term must be on disk. Renewing itself writes nothing.
  node_.disk.DropAck();
  Waiting ack{.step = Step::kAck, .term = term, .to = from, .since = now, .renew_sent_at = renew.sent_at, .config = {}};
  node_.disk.Await(std::move(ack), node_.disk.durable().term == term);
}

void Election::OnRelease(Instant now, const Uid& from, Term term, const LeaseRelease& release) {
  node_.lease.Release(term);
  node_.lease.End(term);
  if (node_.role != Role::kFollower || term != node_.state().term || node_.leader != from) {
    return;
  }
  // The named successor campaigns first. The others follow by rank.
  node_.heard.reset();
  const Duration head_start =
      release.target.empty() || release.target == node_.settings.uid ? Duration() : node_.settings.timers.defer;
  node_.turn.Set(now + head_start + node_.CampaignDelay());
}

// A newer config may come from the leader, or from a voter that we asked for a vote. The sender's term does not matter.
// Accepting a config also raises our term. Otherwise we could win the same term again with the new voters.
void Election::OnConfigPush(Instant now, const Uid& from, const ConfigPush& push, Outbox& out) {
  if (push.config.id < node_.state().config.id || node_.role == Role::kLeader || node_.role == Role::kDraining ||
      push.config.slots.size() > kSlotsMax) {
    return;
  }
  if (push.config.id > node_.state().config.id) {
    if (push.config.id.term > node_.state().term) {
      node_.AdoptTerm(now, push.config.id.term, out);
    }
    if (node_.role != Role::kFollower) {
      GiveUp(now);  // the old config's voters gave its votes
    }
    node_.disk.Change().config = push.config;
    for (const Uid& uid : node_.state().config.Voters()) {
      node_.peers[uid];
    }
    node_.Emit(out, Event::Kind::kConfig);
  }
  node_.disk.Await({.step = Step::kConfigAck,
                    .term = node_.state().term,
                    .to = from,
                    .since = now,
                    .renew_sent_at = {},
                    .config = {}});
}

// Only a voter may raise our term. From other nodes we remember the term for our next campaign.
void Election::OnTermNotice(Instant now, const Uid& from, Term term, Outbox& out) {
  if (term <= node_.state().term) {
    return;
  }
  if (node_.state().config.Votes(from)) {
    node_.AdoptTerm(now, term, out);
  } else {
    node_.campaign.HeardOf(term);
  }
}

}  // namespace aurora::election
