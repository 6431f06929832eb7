// The voter's side: its promises to a leader, and the configs it accepts.
#include <utility>

#include "controlplane/cluster/election/election.h"

namespace aurora::election {

void Election::OnRenew(Instant now, const Uid& from, Term term, const Renew& renew, Outbox& out) {
  if (term < state().term) {
    if (disk_.durable().term > term) {
      Send(from, TermNotice{}, out);
    }
    return;
  }
  if (term > state().term) {
    AdoptTerm(now, term, out);
  }
  if (lease_.Ended(term)) {
    return;  // this Renew was sent before its term ended
  }
  if (role_ == Role::kLeader || role_ == Role::kDraining || (!leader_.empty() && leader_ != from)) {
    Emit(out, Event::Kind::kTwoLeaders, from);
    return;
  }
  if (leader_.empty()) {
    leader_ = from;
    Emit(out, Event::Kind::kLeader, from);
  }
  vote_needed_ = renew.vote_needed;
  turn_.SetOrder(renew.order);
  turn_.SupportNobody();
  ToFollower(now + settings_.timers.suspect + CampaignDelay());
  heard_ = now;
  led_at_ = now;
  lease_.MakePromise(now + settings_.timers.promise, term);
  // The ack names the term, so the term must be on disk. Renewing itself writes nothing.
  disk_.DropAck();
  Waiting ack{.step = Step::kAck, .term = term, .to = from, .since = now, .renew_sent_at = renew.sent_at, .config = {}};
  disk_.Await(std::move(ack), disk_.durable().term == term);
}

void Election::OnRelease(Instant now, const Uid& from, Term term, const LeaseRelease& release) {
  lease_.Release(term);
  lease_.End(term);
  if (role_ != Role::kFollower || term != state().term || leader_ != from) {
    return;
  }
  // The named successor campaigns first. The others follow by rank.
  heard_.reset();
  const Duration head_start =
      release.target.empty() || release.target == settings_.uid ? Duration() : settings_.timers.defer;
  turn_.Set(now + head_start + CampaignDelay());
}

// A newer config may come from the leader, or from a voter that we asked for a vote. The sender's term does not matter.
// Accepting a config also raises our term. Otherwise we could win the same term again with the new voters.
void Election::OnConfigPush(Instant now, const Uid& from, const ConfigPush& push, Outbox& out) {
  if (push.config.id < state().config.id || role_ == Role::kLeader || role_ == Role::kDraining ||
      push.config.slots.size() > kSlotsMax) {
    return;
  }
  if (push.config.id > state().config.id) {
    if (push.config.id.term > state().term) {
      AdoptTerm(now, push.config.id.term, out);
    }
    if (role_ != Role::kFollower) {
      GiveUp(now);  // the old config's voters gave its votes
    }
    disk_.Change().config = push.config;
    for (const Uid& uid : state().config.Voters()) {
      peers_[uid];
    }
    Emit(out, Event::Kind::kConfig);
  }
  disk_.Await(
      {.step = Step::kConfigAck, .term = state().term, .to = from, .since = now, .renew_sent_at = {}, .config = {}});
}

// Only a voter may raise our term. From other nodes we remember the term for our next campaign.
void Election::OnTermNotice(Instant now, const Uid& from, Term term, Outbox& out) {
  if (term <= state().term) {
    return;
  }
  if (state().config.Votes(from)) {
    AdoptTerm(now, term, out);
  } else {
    campaign_.HeardOf(term);
  }
}

}  // namespace aurora::election
