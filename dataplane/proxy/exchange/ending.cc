// The end of an attempt and of a request: what the client sees, and what is recorded.
#include "dataplane/proxy/exchange/ending.h"

#include <array>

#include "dataplane/proxy/exchange/skipped_targets.h"
#include "dataplane/proxy/exchange/stages.h"

namespace aurora::exchange {

EndRule RuleOf(EndReason reason, Progress progress) {
  constexpr EndRule kNone{false, EndAction::kNone};
  constexpr EndRule kEnd{false, EndAction::kEndBody};
  constexpr EndRule kError{false, EndAction::kErrorResponse};
  constexpr EndRule kEvent{false, EndAction::kErrorEvent};
  constexpr EndRule kClose{false, EndAction::kClose};
  constexpr EndRule kRetryOrError{true, EndAction::kErrorResponse};
  constexpr EndRule kRetryOrEvent{true, EndAction::kErrorEvent};
  // clang-format off
  static constexpr std::array<std::array<EndRule, 6>, 5> kRules = {{
      //                    kNothing       kKeepAlives    kEvents kLastEvent kBodyPart kResponse
      /* kComplete       */ {kClose,        kClose,        kEnd,   kEnd,      kEnd,     kNone},
      /* kUpstreamFailed */ {kRetryOrError, kRetryOrEvent, kEvent, kEnd,      kClose,   kNone},
      /* kRejected       */ {kError,        kEvent,        kEvent, kEnd,      kClose,   kClose},
      /* kBlocked        */ {kError,        kEvent,        kEvent, kEvent,    kClose,   kClose},
      /* kClientGone     */ {kClose,        kClose,        kClose, kClose,    kClose,   kClose},
  }};
  // clang-format on
  static_assert(static_cast<size_t>(EndReason::kClientGone) + 1 == kRules.size() &&
                static_cast<size_t>(Progress::kResponse) + 1 == kRules[0].size());
  return kRules[static_cast<size_t>(reason)][static_cast<size_t>(progress)];
}

namespace {

Progress ProgressOf(const State& s) {
  const Progress progress = s.client.progress();
  const bool last =
      progress == Progress::kEvents && s.lane->attempt.has_value() && s.lane->attempt->relay.delivered_last_event();
  return last ? Progress::kLastEvent : progress;
}

// The calls of split embeddings are billed one by one, whatever response the client gets.
void AddPaidCalls(const translation::Translation::Paid& paid, model::UsageRecord& record, settlement::Ending& ending) {
  if (const int64_t tokens = paid.reported_tokens + paid.estimated_tokens; tokens > 0) {
    record.tokens.input = tokens;
    ending.executed = true;
    ending.usage_reported = paid.estimated_tokens == 0;
  }
}

// Writes what the attempt has seen into a record. `cancelled`: the client has left.
settlement::Ending Summarize(State& s, bool cancelled, model::UsageRecord& record) {
  settlement::Ending ending{
      .catalog = s.admission.authenticated() ? &s.admission.catalog() : nullptr,
      .model = s.attempts.model(),
      .metering = s.request.metering(),
      .executed = cancelled && (s.lane->phase == Phase::kAwaitHead || s.lane->phase == Phase::kCalls),
      .repeats_usage = s.request.reads_stored_object(),
      .route = s.request.has_route() ? &s.request.rules() : nullptr,
      .operation = s.request.operation()};
  if (s.lane->attempt.has_value()) {
    s.lane->attempt->relay.Skip(s.lane->attempt->preview.accepted_bytes());
    ending.executed = ending.executed || (s.lane->phase == Phase::kPreview && s.lane->attempt->preview.accepted());
    s.lane->attempt->relay.Report(record, ending);
    if (!ending.usage_reported && s.objects != nullptr && s.objects->may_start_job()) [[unlikely]] {
      record.tokens.units.web_searches = 0;  // The job continues, and is charged for all of them.
    }
    if (s.lane->attempt->translation != nullptr) [[unlikely]] {
      AddPaidCalls(s.lane->attempt->translation->paid(), record, ending);
    }
    if (s.lane->attempt->permit != nullptr && ending.usage_reported) [[unlikely]] {
      s.lane->attempt->permit->OnUsage(record.tokens);
    }
  }
  return ending;
}

void TellClient(State& s, const Ending& ending, EndAction action, Outbox& out) {
  const llm::ApiError& error = ending.rejection.error;
  if (action == EndAction::kNone || action == EndAction::kEndBody) [[likely]] {
    s.client.End(out);
    return;
  }
  s.record().NoteRejection(error.code, error.message);
  if (action == EndAction::kErrorResponse) {
    if (s.attempts.ForbidsClientRetry(ending.failure)) {
      s.client.ForbidRetry();
    }
    Workflow(s).ShowBudget(s.record().limited == model::Limited::kBudget);
    s.record().attempts = static_cast<uint16_t>(s.attempts.count());
    s.client.SendError(error, ending.rejection.headers, out);
  } else if (action == EndAction::kErrorEvent && s.client.provisional()) {
    s.record().status = static_cast<uint16_t>(error.status);
    s.client.Break(error, false, out);
  } else if (action == EndAction::kErrorEvent) {
    s.lane->attempt->relay.Break(error, out);
  } else {
    s.client.Cut(out);
  }
}

// SDKs leave as soon as they have the last event of a stream, often before the provider has ended its body.
bool IsDelivered(const State& s, EndReason reason, EndAction action) {
  return action == EndAction::kEndBody || action == EndAction::kNone ||
         (reason == EndReason::kClientGone && ProgressOf(s) == Progress::kLastEvent && !s.client.blocked());
}

model::Outcome OutcomeOf(const Ending& ending, bool delivered, const model::UsageRecord& record) {
  const bool error_event = record.status < 400 && !record.error.view().empty();
  return !delivered    ? ending.rejection.outcome
         : error_event ? model::Outcome::kServerError
                       : model::OutcomeOf(record.status);
}

void Finish(State& s, settlement::Ending ending, Outbox& out) {
  model::UsageRecord& record = s.record();
  const ResponseRelay* const relay = s.lane->phase == Phase::kRelay ? &s.lane->attempt->relay : nullptr;
  ending.outcome = record.outcome;
  if (s.cache.hit() || (relay != nullptr && relay->filters().defers_usage())) [[unlikely]] {
    ending.metering = routes::Metering::kFree;
    ending.repeats_usage = true;
  }
  s.lane->phase = Phase::kFinished;
  const uint32_t tried = s.attempts.Summarize(record);
  if (record.failed() && !record.requested_model.view().empty()) [[unlikely]] {
    record.skipped_targets = SkippedTargets(s, tried);
  }
  if (record.queue_cause != model::QueueCause::kNone && !s.attempts.any_written() && s.settlement.reservation().held())
      [[unlikely]] {
    s.settlement.reservation().Cancel();
  }
  s.settlement.Settle(ending);
  s.client.TellCost(out);
  s.filters.Settle(record, relay != nullptr);
  if (relay != nullptr) {
    relay->filters().Settle(record);
    if (CacheFill* const fill = relay->fill(); fill != nullptr) [[unlikely]] {
      fill->Store(s.context, s.request.route(), record, s.lane->attempt->translation.get(), s.client.events());
    }
  }
  if (s.tracer.active()) [[unlikely]] {
    s.tracer.End(*s.context.recorder, record, s.request.has_route() ? s.request.route().path : "", s.request.age());
  }
  out.close_client = out.close_client || s.client.closes();
  out.finished = true;
}

// Tells the provider's health how the attempt has ended. True: another one follows.
bool EndAttempt(State& s, const Ending& ending, Outbox& out) {
  s.wait.reset();
  Pacing(s).StopWaiting();
  s.attempts.Drop(out);
  if (ending.reason != EndReason::kUpstreamFailed) {
    if (s.lane->phase == Phase::kRelay && s.lane->attempt->relay.accepted()) {
      s.attempts.OnEnded(s.lane->attempt->relay.failure(),
                         ending.reason == EndReason::kComplete || ProgressOf(s) == Progress::kLastEvent);
    }
    return false;
  }
  const bool may_retry = RuleOf(ending.reason, ProgressOf(s)).may_retry;
  if (may_retry) {  // else the span of the attempt ends with the trace, as that of a response
    s.tracer.EndAttempt(ending.failure, s.request.age());
  }
  return s.attempts.OnFailure(ending.failure, may_retry && s.request.held() && !s.races(),
                              ending.rejection.error.message);
}

}  // namespace

void Conclude(State& s, Ending ending, Outbox& out) {
  if (s.may_detour && Detour(s).AfterFailure(ending.failure, out)) [[unlikely]] {
    return;
  }
  while (EndAttempt(s, ending, out)) {
    const Ended next = Dispatch(s).Retry(s.attempts.RetryDelay(), out);
    if (!next) {
      return;
    }
    ending = *next;
  }
  if (s.races()) [[unlikely]] {
    if (ending.rejection.outcome != model::Outcome::kCancelled) {  // only the second attempt has ended
      Hedging(s).Resume(out);
      return;
    }
    Hedging(s).EndParked(AttemptFailure::kHedged, out);
  }
  const EndAction action = RuleOf(ending.reason, ProgressOf(s)).action;
  const bool delivered = IsDelivered(s, ending.reason, action);
  const bool cancelled = OutcomeOf(ending, delivered, s.record()) == model::Outcome::kCancelled;
  settlement::Ending summary = Summarize(s, cancelled, s.record());
  if (summary.executed && s.lane->attempt.has_value() && s.attempts.latest().sent) {
    summary.run_time = s.context.now - s.attempts.latest().written;
    summary.client_left = cancelled && ending.reason == EndReason::kClientGone && s.attempts.HasHealthyTarget();
  }
  const bool responded = s.lane->phase == Phase::kSwallow;
  if (!s.request.skippable() || (responded && !s.client.keeps_connection())) {
    s.client.CloseConnection();
  }
  TellClient(s, responded ? Ending(ending.reason) : ending, action, out);
  s.record().outcome = responded ? s.record().outcome : OutcomeOf(ending, delivered, s.record());
  if (s.request.batch_file() != nullptr) [[unlikely]] {
    out.resume_client = true;
  }
  // A client that is still sending sees the response only if the rest of its request is read; else it gets a reset.
  if (s.request.expects_more() && action != EndAction::kClose) {
    out.resume_client = out.resume_client || s.lane->phase == Phase::kAwaitMemory;
    s.request.Release(false);
    s.lease.Release();
    (void)s.Await(Phase::kSwallow, Duration::Seconds(2));
    return;
  }
  Finish(s, summary, out);
}

void SettleAttempt(State& s, Outbox& out) {
  settlement::Settlement part(s.context);
  part.BeginAttemptOf(s.settlement);
  model::UsageRecord& record = part.record();
  settlement::Ending ending = Summarize(s, false, record);
  // A provider bills the prompt of an attempt that this node has stopped waiting for.
  const Attempts::Latest& latest = s.attempts.latest();
  const bool hedged = latest.failure == AttemptFailure::kHedged;
  const bool abandoned = latest.sent && latest.status < 300 && ending.metering != routes::Metering::kFree &&
                         MayHaveRun(latest.failure, s.context.now - latest.written);
  if (ending.repeats_usage ||
      (record.tokens.input + record.tokens.output == 0 && ending.unreported_output == 0 && !abandoned)) {
    return;
  }
  // Another node would begin with the first target again, and a former active node would report "not executed".
  s.may_detour = s.may_detour && s.context.gate == nullptr && latest.provider->resilience.resend_unanswered;
  ending.executed = ending.executed || abandoned;
  ending.discarded = ending.discarded || abandoned;
  record.queue_ms = 0;  // the request's own row has them
  record.queue_cause = model::QueueCause::kNone;
  record.NoteError(hedged                                                ? "It responded first."
                   : latest.failure == AttemptFailure::kFirstByteTimeout ? "No response came in time."
                                                                         : "The response broke off.");
  record.error = s.context.arena->Join({"Another attempt followed. ", record.error.view()});
  record.attempts = 1;
  record.upstream_us = s.request.age().micros();
  ending.model = nullptr;  // Attempts names the next target already, so the price is found by the record's names
  ending.outcome = hedged ? model::Outcome::kCancelled : model::Outcome::kServerError;
  part.Settle(ending);
  if (s.settlement.reservation().held()) {
    s.admission.Spend(record, s.budgets());
  }
  record.metered = s.record().metered;
  out.failed_attempts.push_back(record);
}

}  // namespace aurora::exchange
