// What the election does when the disk has answered.
#include <optional>
#include <utility>

#include "controlplane/cluster/election/election.h"

namespace aurora::election {

// Every call ends with this. It submits what has changed and runs the steps that need not wait any more.
void Election::Finish(Instant now, Outbox& out) {
  for (;;) {
    if (auto persist = disk_.Submit(now)) {
      out.persist = std::move(persist);
    }
    const std::optional<Waiting> due = disk_.TakeDue();
    if (!due) {
      return;
    }
    Run(now, *due, out);
  }
}

// A step that is no longer valid is dropped, as if its message had been lost.
void Election::Run(Instant now, const Waiting& waiting, Outbox& out) {
  if (waiting.term != state().term) {
    return;
  }
  const bool in_time = now - waiting.since <= kDiskTimeout;
  switch (waiting.step) {
    case Step::kAck:
      if (role_ != Role::kLeader && role_ != Role::kDraining && leader_ == waiting.to) {
        Send(waiting.to,
             RenewAck{.sent_at = waiting.renew_sent_at,
                      .promise = settings_.timers.promise,
                      .config = disk_.durable().config.id,
                      .can_lead = CanLead(now),
                      .rank = OwnRank(),
                      .stopping = stopping_since_.has_value()},
             out);
      }
      return;
    case Step::kVoteReply:
      // With a newer config we would refuse this vote now.
      if (in_time && state().voted_for == waiting.to && state().config.id == waiting.config) {
        turn_.Defer(now + settings_.timers.defer);
        const Instant until = lease_.promise().until;
        Send(waiting.to,
             VoteReply{.asked = waiting.term,
                       .granted = true,
                       .reason = Deny::kNone,
                       .promise_remaining = until > now ? until - now : Duration()},
             out);
      }
      return;
    case Step::kCampaign:
      if (in_time && role_ == Role::kCandidate) {
        AskVotes(now, out);
      }
      return;
    case Step::kConfigAck:
      Send(waiting.to, ConfigAck{disk_.durable().config.id}, out);
      return;
  }
}

void Election::OnPersisted(Instant now, uint64_t version, Outbox& out) {
  const ConfigId before = disk_.durable().config.id;
  disk_.OnPersisted(version);
  if (role_ == Role::kLeader && disk_.durable().config.id != before && disk_.ConfigIsDurable()) {
    PushConfig(out);
  }
  Finish(now, out);
}

void Election::OnPersistFailed(Instant now, uint64_t version, Outbox& out) {
  disk_.OnFailed(now, version);
  if (disk_.ShouldReport(now)) {
    Emit(out, Event::Kind::kDiskFailed, "write failed");
  }
  Finish(now, out);
}

}  // namespace aurora::election
