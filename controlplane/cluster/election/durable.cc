// What the election does when the disk has answered.
#include <optional>
#include <utility>

#include "controlplane/cluster/election/election.h"

namespace aurora::election {

// Every call ends with this. It submits what has changed and runs the steps that need not wait any more.
void Election::Finish(Instant now, Outbox& out) {
  for (;;) {
    if (auto persist = node_.disk.Submit(now)) {
      out.persist = std::move(persist);
    }
    const std::optional<Waiting> due = node_.disk.TakeDue();
    if (!due) {
      return;
    }
    Run(now, *due, out);
  }
}

// A step that is no longer valid is dropped, as if its message had been lost.
void Election::Run(Instant now, const Waiting& waiting, Outbox& out) {
  if (waiting.term != node_.state().term) {
    return;
  }
  const bool in_time = now - waiting.since <= kDiskTimeout;
  switch (waiting.step) {
    case Step::kAck:
      if (node_.role != Role::kLeader && node_.role != Role::kDraining && node_.leader == waiting.to) {
        node_.Send(waiting.to,
             RenewAck{.sent_at = waiting.renew_sent_at,
                      .promise = node_.settings.timers.promise,
                      .config = node_.disk.durable().config.id,
                      .can_lead = node_.CanLead(now),
                      .rank = node_.OwnRank(),
                      .stopping = node_.stopping_since.has_value()},
             out);
      }
      return;
    case Step::kVoteReply:
      // With a newer config we would refuse this vote now.
      if (in_time && node_.state().voted_for == waiting.to && node_.state().config.id == waiting.config) {
        node_.turn.Defer(now + node_.settings.timers.defer);
        const Instant until = node_.lease.promise().until;
        node_.Send(waiting.to,
             VoteReply{.asked = waiting.term,
                       .granted = true,
                       .reason = Deny::kNone,
                       .promise_remaining = until > now ? until - now : Duration()},
             out);
      }
      return;
    case Step::kCampaign:
      if (in_time && node_.role == Role::kCandidate) {
        AskVotes(now, out);
      }
      return;
    case Step::kConfigAck:
      node_.Send(waiting.to, ConfigAck{node_.disk.durable().config.id}, out);
      return;
  }
}

void Election::OnPersisted(Instant now, uint64_t version, Outbox& out) {
  const ConfigId before = node_.disk.durable().config.id;
  node_.disk.OnPersisted(version);
  if (node_.role == Role::kLeader && node_.disk.durable().config.id != before && node_.disk.ConfigIsDurable()) {
    leadership_.PushConfig(out);
  }
  Finish(now, out);
}

void Election::OnPersistFailed(Instant now, uint64_t version, Outbox& out) {
  node_.disk.OnFailed(now, version);
  if (node_.disk.ShouldReport(now)) {
    node_.Emit(out, Event::Kind::kDiskFailed, "write failed");
  }
  Finish(now, out);
}

}  // namespace aurora::election
