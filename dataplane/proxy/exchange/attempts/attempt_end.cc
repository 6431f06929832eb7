#include "dataplane/proxy/exchange/attempts/attempt_end.h"

#include "dataplane/proxy/exchange/attempts/quotas.h"

namespace aurora::exchange {
namespace {

// The calls of split embeddings are billed one by one, whatever response the client gets.
void AddPaidCalls(const translation::Translation::Paid& paid, model::UsageRecord& record, settlement::Ending& ending) {
  if (const int64_t tokens = paid.reported_tokens + paid.estimated_tokens; tokens > 0) {
    record.tokens.input = tokens;
    ending.executed = true;
    ending.usage_reported = paid.estimated_tokens == 0;
  }
}

std::string_view WhyReplaced(AttemptFailure failure) {
  if (failure == AttemptFailure::kHedged) {
    return "It responded first.";
  }
  return failure == AttemptFailure::kFirstByteTimeout ? "No response came in time." : "The response broke off.";
}

void SettleAttempt(ClientSide& client, Routing& routing, Attempt& attempt, Phase phase, Outbox& out) {
  const Context& context = client.context();
  settlement::Settlement part(client.context());
  part.BeginAttemptOf(client.settlement);
  model::UsageRecord& record = part.record();
  settlement::Ending ending = SummarizeAttempt(client, routing, &attempt, phase, record);

  // A provider bills the prompt of an attempt that this node has stopped waiting for. No output is assumed, so that
  // an outage spends little of a budget.
  const Attempts::Latest& latest = routing.attempts.latest();
  const bool was_accepted = latest.sent && latest.status < 300 && ending.metering != routes::Metering::kFree;
  const bool abandoned = was_accepted && MayHaveRun(latest.failure, context.now - latest.written);
  const bool has_usage = record.tokens.input + record.tokens.output != 0 || ending.unreported_output != 0;
  if (ending.repeats_usage || !(has_usage || abandoned)) {
    return;
  }

  // Another node would begin with the first target again, and a former active node would report "not executed".
  routing.may_detour = routing.may_detour && context.gate == nullptr && latest.provider->resilience.resend_unanswered;

  record.queue_ms = 0;  // The request's own row has the time in queues.
  record.queue_cause = model::QueueCause::kNone;
  record.NoteError(WhyReplaced(latest.failure));
  record.error = context.arena->Join({"Another attempt followed. ", record.error.view()});
  record.attempts = 1;
  record.upstream_us = client.request.age().micros();

  ending.executed = ending.executed || abandoned;
  ending.discarded = ending.discarded || abandoned;
  ending.model = nullptr;  // Attempts names the next target already, so the price is found by the record's names.
  ending.outcome =
      latest.failure == AttemptFailure::kHedged ? model::Outcome::kCancelled : model::Outcome::kServerError;
  part.Settle(ending);
  if (client.settlement.reservation().held()) {
    client.admission.Spend(record, routing.budgets());
  }
  record.metered = client.record().metered;
  out.failed_attempts.push_back(record);
}

}  // namespace

void StopAttempt(ClientSide& client, Routing& routing, Waiting& waiting, Outbox& out) {
  waiting.CancelQuestion();
  if (routing.queued != nullptr) [[unlikely]] {
    Quotas(client, routing).LeaveQueue();
  }
  routing.attempts.Drop(out);
}

settlement::Ending SummarizeAttempt(const ClientSide& client, const Routing& routing, Attempt* attempt, Phase phase,
                                    model::UsageRecord& record) {
  const ClientRequest& request = client.request;
  settlement::Ending ending{.catalog = client.admission.authenticated() ? &client.catalog() : nullptr,
                            .model = routing.attempts.model(),
                            .metering = request.metering(),
                            .repeats_usage = request.reads_stored_object(),
                            .route = request.has_route() ? &request.rules() : nullptr,
                            .operation = request.operation()};
  if (attempt == nullptr) {
    return ending;
  }

  // What the preview holds has not been relayed, but it may report usage.
  attempt->relay.Skip(attempt->preview.accepted_bytes());
  ending.executed = phase == Phase::kPreview && attempt->preview.accepted();
  attempt->relay.Report(record, ending);

  if (!ending.usage_reported && routing.may_start_job()) [[unlikely]] {
    record.tokens.units.web_searches = 0;  // The job continues, and is charged for all of them.
  }
  if (attempt->translation != nullptr) [[unlikely]] {
    AddPaidCalls(attempt->translation->paid(), record, ending);
  }
  if (attempt->permit != nullptr && ending.usage_reported) [[unlikely]] {
    attempt->permit->OnUsage(record.tokens);
  }
  return ending;
}

void RetireAttempt(ClientSide& client, Routing& routing, Upstream& upstream, Waiting& waiting, Outbox& out) {
  if (upstream.attempt() == nullptr) {
    return;
  }
  SettleAttempt(client, routing, *upstream.attempt(), waiting.phase(), out);
  out.upstream.Clear();  // It may lie in the attempt.
  upstream.lane->attempt.reset();
  waiting.Enter(Phase::kBackoff);  // The request may end before it has another attempt.
}

}  // namespace aurora::exchange
