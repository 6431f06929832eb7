#include "dataplane/proxy/exchange/stages/conclusion.h"

#include "dataplane/proxy/exchange/attempts/attempt_end.h"
#include "dataplane/proxy/exchange/attempts/race.h"
#include "dataplane/proxy/exchange/attempts/skipped_targets.h"
#include "dataplane/proxy/exchange/detour.h"

namespace aurora::exchange {
namespace {

// The rest of a rejected request is read for at most so long.
constexpr Duration kSwallowTime = Duration::Seconds(2);

model::Outcome OutcomeOf(const Ending& ending, bool delivered, const model::UsageRecord& record) {
  if (!delivered) {
    return ending.rejection.outcome;
  }
  const bool has_error_event = record.status < 400 && !record.error.view().empty();
  return has_error_event ? model::Outcome::kServerError : model::OutcomeOf(record.status);
}

}  // namespace

Next Conclusion::Conclude(const Ending& ending, Outbox& out) {
  if (routing_.may_detour && !upstream_.races() && Detour(client_, routing_).AfterFailure(ending.failure, out))
      [[unlikely]] {
    return Next::kLeaving;
  }

  StopAttempt(client_, routing_, waiting_, out);
  if (ReportAndDecideRetry(ending)) {
    return {Next::kRetry, attempts_.RetryDelay()};
  }

  // Unless the whole request is cancelled, only the second attempt of a race has ended.
  if (upstream_.races()) [[unlikely]] {
    Race race(client_, routing_, upstream_, waiting_);
    if (ending.rejection.outcome != model::Outcome::kCancelled) {
      race.ResumeParked(out);
      return Next::kWait;
    }
    race.EndParked(AttemptFailure::kHedged, out);
  }
  return EndRequest(ending, out);
}

Next Conclusion::Recheck(const model::Snapshot& latest) const {
  const admission::Admission& admission = client_.admission;
  if (!admission.authenticated()) {
    return Next::kWait;
  }

  // The parked attempt may still win, so its target must be allowed too.
  const std::string_view asked = client_.request.model();
  if (upstream_.races() && latest.catalog != nullptr) {
    const policy::Target parked{upstream_.first_lane.latest.provider->name, upstream_.hedge->first_model, asked};
    if (const Rejected rejected = admission.Recheck(latest, &parked)) {
      return *rejected;
    }
  }

  if (attempts_.provider() == nullptr) {
    return Next::Unless(admission.Recheck(latest, /*target=*/nullptr), Next::kWait);
  }
  const policy::Target target{attempts_.provider()->name, client_.record().model.view(), asked};
  return Next::Unless(admission.Recheck(latest, &target), Next::kWait);
}

Next Conclusion::HandOver(Outbox& out) {
  StopAttempt(client_, routing_, waiting_, out);
  waiting_.Enter(Phase::kHandedOver);
  out.hand_over = true;
  return Next::kWait;
}

// Tells the provider's health how the attempt has ended. Returns true if another one follows.
bool Conclusion::ReportAndDecideRetry(const Ending& ending) {
  if (ending.reason != EndReason::kUpstreamFailed) {
    if (waiting_.in(Phase::kRelay) && upstream_.attempt()->relay.accepted()) {
      const bool is_complete = ending.reason == EndReason::kComplete || progress() == Progress::kLastEvent;
      attempts_.OnEnded(upstream_.attempt()->relay.failure(), is_complete);
    }
    return false;
  }

  // Without a retry, the span of the attempt ends with the trace, as that of a response does.
  const bool may_retry = RuleOf(ending.reason, progress()).may_retry;
  if (may_retry) {
    client_.tracer.EndAttempt(ending.failure, client_.request.age());
  }
  const bool replayable = may_retry && client_.request.held() && !upstream_.races();
  return attempts_.OnFailure(ending.failure, replayable, ending.rejection.error.message);
}

Next Conclusion::EndRequest(const Ending& ending, Outbox& out) {
  model::UsageRecord& record = client_.record();
  const EndAction action = RuleOf(ending.reason, progress()).action;
  const bool delivered = IsDelivered(ending.reason, action);
  const bool cancelled = OutcomeOf(ending, delivered, record) == model::Outcome::kCancelled;
  const settlement::Ending summary = Summarize(ending, cancelled);

  // While the rest of a request is swallowed, its client has the response, and the outcome is known.
  const bool has_responded = waiting_.in(Phase::kSwallow);
  if (!client_.request.skippable() || (has_responded && !client_.response.keeps_connection())) {
    client_.response.CloseConnection();
  }
  if (has_responded) {
    TellClient(Ending(ending.reason), action, out);
  } else {
    TellClient(ending, action, out);
    record.outcome = OutcomeOf(ending, delivered, record);
  }

  // A client that is still sending sees the response only if the rest of its request is read. Else it gets a reset.
  out.resume_client = out.resume_client || client_.request.streams_body();
  if (client_.request.expects_more() && action != EndAction::kClose) {
    out.resume_client = out.resume_client || waiting_.in(Phase::kAwaitMemory);
    client_.request.Release(/*lent=*/false);
    client_.lease.Release();
    return waiting_.Await(Phase::kSwallow, context_.now + kSwallowTime);
  }
  Finish(summary, out);
  return Next::kWait;
}

Progress Conclusion::progress() const {
  const Progress progress = client_.response.progress();
  const bool has_last_event = progress == Progress::kEvents && upstream_.attempt() != nullptr &&
                              upstream_.attempt()->relay.delivered_last_event();
  return has_last_event ? Progress::kLastEvent : progress;
}

bool Conclusion::IsDelivered(EndReason reason, EndAction action) const {
  if (action == EndAction::kEndBody || action == EndAction::kNone) {
    return true;
  }
  // SDKs leave as soon as they have the last event of a stream, often before the provider has ended its body.
  return reason == EndReason::kClientGone && progress() == Progress::kLastEvent && !client_.response.blocked();
}

// Copies the tokens that the provider has reported into the usage row, and returns what else decides the charge.
settlement::Ending Conclusion::Summarize(const Ending& ending, bool cancelled) {
  const Attempts::Latest& latest = attempts_.latest();
  settlement::Ending summary =
      SummarizeAttempt(client_, routing_, upstream_.attempt(), waiting_.phase(), client_.record());

  // A provider that has the request bills it, even if nobody waits for its response any more.
  const bool provider_works = waiting_.in(Phase::kAwaitHead) || latest.calls_run;
  summary.executed = summary.executed || (cancelled && provider_works);
  if (summary.executed && upstream_.attempt() != nullptr && latest.sent) {
    summary.run_time = context_.now - latest.written;
    summary.client_left = cancelled && ending.reason == EndReason::kClientGone && attempts_.HasHealthyTarget();
  }
  return summary;
}

void Conclusion::TellClient(const Ending& ending, EndAction action, Outbox& out) {
  ClientResponse& response = client_.response;
  if (action == EndAction::kNone || action == EndAction::kEndBody) [[likely]] {
    response.End(out);
    return;
  }

  const llm::ApiError& error = ending.rejection.error;
  model::UsageRecord& record = client_.record();
  record.NoteRejection(error.code, error.message);
  if (action == EndAction::kErrorResponse) {
    if (attempts_.ForbidsClientRetry(ending.failure)) {
      response.ForbidRetry();
    }
    client_.ShowBudget(record.limited == model::Limited::kBudget);
    record.attempts = static_cast<uint16_t>(attempts_.count());
    response.SendError(error, ending.rejection.headers, out);
  } else if (action == EndAction::kErrorEvent && response.provisional()) {
    // The client has had only keep-alives, so the row gets the status that it would have got without them.
    record.status = static_cast<uint16_t>(error.status);
    response.Break(error, /*inside_event=*/false, out);
  } else if (action == EndAction::kErrorEvent) {
    upstream_.attempt()->relay.Break(error, out);
  } else {
    response.Cut(out);
  }
}

void Conclusion::Finish(settlement::Ending summary, Outbox& out) {
  model::UsageRecord& record = client_.record();
  const ResponseRelay* const relay = waiting_.in(Phase::kRelay) ? &upstream_.attempt()->relay : nullptr;
  waiting_.Enter(Phase::kFinished);

  // A cached response was paid for earlier, and a job is charged when it ends.
  summary.outcome = record.outcome;
  if (routing_.cache.hit() || (relay != nullptr && relay->filters().defers_usage())) [[unlikely]] {
    summary.metering = routes::Metering::kFree;
    summary.repeats_usage = true;
  }
  const uint32_t tried = attempts_.Summarize(record);
  if (record.failed() && !record.requested_model.view().empty()) [[unlikely]] {
    record.skipped_targets = SkippedTargets(client_, routing_, tried);
  }

  // A request that never left the queue counts against no limit.
  const bool has_only_queued = record.queue_cause != model::QueueCause::kNone && !attempts_.any_written();
  if (has_only_queued && client_.settlement.reservation().held()) [[unlikely]] {
    client_.settlement.reservation().Cancel();
  }

  // This prices the tokens, writes the cost and the times into the row, and turns the reservation into that charge.
  client_.settlement.Settle(summary);
  client_.response.TellCost(out);

  // The filters, the cache and the trace get the final row.
  routing_.filters.Settle(record, /*responded=*/relay != nullptr);
  if (relay != nullptr) {
    relay->filters().Settle(record);
    if (CacheFill* const fill = relay->fill(); fill != nullptr) [[unlikely]] {
      fill->Store(context_, client_.request.route(), record, upstream_.attempt()->translation.get(),
                  client_.response.events());
    }
  }
  if (client_.tracer.active()) [[unlikely]] {
    const std::string_view path = client_.request.has_route() ? client_.request.route().path : "";
    client_.tracer.End(*context_.recorder, record, path, client_.request.age());
  }

  // The driver takes the row from Exchange::record, and puts it into the loop's ring for the metering thread.
  out.close_client = out.close_client || client_.response.closes();
  out.finished = true;
}

}  // namespace aurora::exchange
