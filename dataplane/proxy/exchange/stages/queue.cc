#include "dataplane/proxy/exchange/stages/queue.h"

#include <algorithm>
#include <string>
#include <utility>

#include "dataplane/proxy/exchange/attempts/fallback.h"
#include "dataplane/proxy/exchange/attempts/quotas.h"
#include "dataplane/proxy/exchange/attempts/target.h"

namespace aurora::exchange {
namespace {

Rejection NoCapacity(const capacity::Waiter& waiter, const model::UsageRecord& record, memory::Arena& arena) {
  if (waiter.state == capacity::Waiter::State::kDraining) {
    return kShuttingDown;
  }
  const std::string seconds = std::to_string(waiter.retry_after.millis() / 1000 + 1);
  const bool is_full = waiter.state == capacity::Waiter::State::kQueueFull;
  const std::string_view why = is_full ? "too many requests are waiting" : "the request cannot wait for it";
  const std::string_view message = arena.Join(
      {"Provider '", record.provider.view(), "' has no capacity for model '", record.model.view(), "' (",
       model::kQueueCauseNames[static_cast<size_t>(waiter.cause)], "), and ", why, ". Try again in ", seconds, " s."});
  return {{429, "provider_capacity", message, ""},
          model::Outcome::kRateLimited,
          arena.Join({"Retry-After: ", seconds, "\r\n"})};
}

}  // namespace

Next Queue::Enter(Outbox& out) {
  const routing::Route& route = attempts_.route();
  const model::AliasTarget* const target = attempts_.alias_target();
  RecordTarget(client_, attempts_, /*attempt=*/nullptr);
  attempts_.Cancel();
  Quotas(client_, routing_).OpenQueue(attempts_.targets().Alternatives(context_, attempts_.latest().choice));
  const std::vector<Choice>& choices = routing_.queued->choices;

  // With `spill_after`, the targets of later orders get the request only when it has waited so long.
  if (target != nullptr && target->spill_after.has_value()) {
    const auto of_other_order = [&](Choice one) { return route.AliasTargetAt(one.target)->order != target->order; };
    const auto equal = std::ranges::find_if(choices, of_other_order) - choices.begin();
    return Wait(static_cast<size_t>(equal), *target->spill_after, out);
  }

  // A conversation first waits for the target that has cached its prompt.
  const bool stays = choices.size() > 1 && route.requester.conversation != 0;
  return Wait(stays ? 1 : choices.size(), attempts_.targets().patience(), out);
}

// Waits for one of the first `choices`. After `patience` the others are added, if there are any.
Next Queue::Wait(size_t choices, Duration patience, Outbox& out) {
  Quotas quotas(client_, routing_);
  Queued& queued = *routing_.queued;
  const Choice first = queued.choices.front();
  const bool only_target_is_down = queued.choices[choices - 1].target == first.target &&
                                   attempts_.targets().StandingAt(context_, first.target) == health::Standing::kDown;
  const Duration left =
      only_target_is_down ? Duration() : quotas.QueueTime(first) - Duration::Millis(client_.record().queue_ms);
  patience = choices == queued.choices.size() ? left : std::min(patience, left);

  const bool is_hedged = upstream_.races() || upstream_.hedge_due() != Instant::Never();
  quotas.TakeTicket(choices, patience, /*may_be_last_resort=*/!is_hedged);
  if (!queued.ticket->queued()) {
    return OnDecision(out);
  }

  // The scheduler decides on any thread.
  const auto start = [&routing = routing_, &post = context_.post](std::function<void(int status)> done) {
    routing.queued->ticket->OnDecision([&post, done = std::move(done)] { post([done] { done(200); }); });
  };
  const auto then = [stage = *this](int /*status*/, std::string_view /*body*/, Outbox& later) mutable {
    return stage.OnDecision(later);
  };
  return waiting_.Ask("queue", client_, {.timeout = patience, .start = start}, then, out);
}

Next Queue::OnDecision(Outbox& out) {
  Quotas quotas(client_, routing_);
  const Queued& queued = *routing_.queued;
  const capacity::Waiter& waiter = queued.ticket->waiter();
  if (quotas.Redeem()) {
    // The request has not begun, so it is revoked even where running streams outlast a revocation.
    const capacity::QuotaSpec to = quotas.OptionOf(*queued.granted).spec;
    const policy::Target target{to.provider, to.model, client_.request.model()};
    const Rejected revoked = client_.admission.Recheck(*context_.snapshot, &target);
    if (to.stated() && !waiter.options[waiter.granted].spec.stated()) {
      routing_.queued.reset();  // Its model's cooldown is over, so now it needs room at the stated quota.
    }
    return Next::Unless(revoked, Next::kAttemptDue);
  }

  const bool has_other_choices = waiter.options.size() < queued.choices.size();
  if (has_other_choices) {
    return Wait(queued.choices.size(), Duration(), out);
  }

  // A target that the request has left for a fallback may still have retries.
  if (Fallback fallback(attempts_); waiter.state != capacity::Waiter::State::kDraining && fallback.Resume()) {
    routing_.queued.reset();
    return {Next::kRetry, fallback.Delay()};
  }
  client_.record().queue_cause = waiter.cause;
  return NoCapacity(waiter, client_.record(), *context_.arena);
}

}  // namespace aurora::exchange
