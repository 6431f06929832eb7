// Requests to providers that speak another protocol than the client (dataplane/translate/translator/translation.h).
#include "dataplane/proxy/exchange/state.h"
#include "shared/http/encoder.h"
#include "shared/http/url.h"

namespace aurora::exchange {

// Translates the request for the provider of this attempt, if that is needed. False: files are fetched first, or the
// provider cannot serve it, so the next one is tried, or the request has been answered.
bool Exchange::State::Translate(Outbox& out) {
  if (attempt.translation != nullptr) [[unlikely]] {
    steps.Keep(policy_steps);
    attempt.translation.reset();
  }
  if (routing::Relays(*attempt.provider, *request.endpoint) && !dialect::HoldsForeignThinking(request.body()))
      [[likely]] {
    return true;
  }
  const routing::Candidate& candidate = attempt.route.candidates[attempt.current];
  translation::Task task{.route = request.endpoint,
                         .query = {},
                         .body = request.body(),
                         .model = request.asked(),
                         .model_there = routing::UpstreamName(catalog(), candidate, request.asked()),
                         .provider = attempt.provider,
                         .stream = request.stream};
  if (request.endpoint->matching == routes::Matching::kGoogleMethod) {
    task.query = http::QueryOf(request.target().substr(request.path_model_size));
  } else if (request.endpoint->relayed_by == routes::RelayedBy::kNone) {  // the translator relays it, with its query
    task.query = request.target();
  }
  if (!translation::Needed(task)) [[likely]] {
    return true;
  }
  if (candidate.model != routing::kNoModel) {
    task.output_max = catalog().models[candidate.model].output_max;
  }
  task.unix_s = ctx.unix_us / 1'000'000;
  task.random = ctx.rng.Next();
  if (ctx.options.fetches_files) {
    if (request.files == nullptr) {
      request.files = std::make_unique<RequestFiles>();
    }
    task.files = &request.files->list;
  }
  attempt.translation = std::make_unique<translation::Translation>(ctx.tools->translation, task);
  if (attempt.translation->waits()) {
    FetchFiles(out);
    return false;
  }
  const dialect::Failure* refusal = attempt.translation->refusal();
  const std::string_view estimate = refusal == nullptr ? attempt.translation->Estimate() : std::string_view();
  if (refusal == nullptr && estimate.empty()) {
    return true;
  }
  ctx.health->Unknown(TargetOf(attempt.current));
  attempt.active = false;
  if (refusal == nullptr) {
    --attempt.count;  // nothing was sent
    Answer(200, "application/json", ctx.arena->Copy(estimate), DroppedLine(), model::Outcome::kSuccess, out);
    return false;
  }
  if (attempt.current + 1 < attempt.route.count) {
    --attempt.count;  // nothing was sent
    ++attempt.current;
    attempt.tried = 0;
    StartAttempt(out);
  } else {
    Fail(dialect::ToApiError(*refusal), model::Outcome::kClientError, out);
  }
  return false;
}

// The headers that name what the provider's protocol cannot express, and numbers that nobody has counted.
std::string_view Exchange::State::DroppedLine() {
  const std::string_view dropped = attempt.translation->dropped();
  return Join({dropped.empty() ? "" : "x-aurora-dropped: ", dropped, dropped.empty() ? "" : "\r\n",
               attempt.translation->estimated() ? "x-aurora-estimated: tokens\r\n" : ""});
}

// The provider's head has come. Its headers speak of its own protocol, so the client gets a new head.
void Exchange::State::BeginTranslated(const http::Head& head) {
  if (answer::IsEventStream(head) && head.status < 300) {
    answer.reading = Reading::kEvents;
    answer.undecided = true;
    return;
  }
  answer.reading = Reading::kWhole;
  attempt.translation->SetErrorKind(head.Value("x-amzn-errortype"));
  WaitingState().status = head.status;
  WaitingState().lines.Append(*ctx.buffers, head.Value(http::HeaderId::kRetryAfter));
  if (const Duration pause = PauseOf(head, Duration()); WaitingState().lines.size() == 0 && pause > Duration()) {
    constexpr int64_t kSecond = 1'000'000;
    WaitingState().lines.Append(*ctx.buffers, std::to_string((pause.micros() + kSecond - 1) / kSecond));
  }
}

// The first event of a translated stream is there. From here on no other provider can be tried.
void Exchange::State::Decide(Outbox& out) {
  answer.undecided = answer.early = false;
  if (!answer.writer.begun()) {
    answer.writer.BeginEvents(IdsNow(), AskerNow(), DroppedLine(), *ctx.arena, out.client,
                              attempt.translation->stream_type());
    request.close = request.close || !answer.writer.keeps_connection();
  }
  total = Instant::Never();  // a stream that still sends is never cut
  ReleaseRequest(out);
}

// A stream failed before its first event. Another provider is tried, or the client gets the error.
void Exchange::State::FailUndecided(AttemptFailure failure, const llm::ApiError& error, model::Outcome outcome,
                                    Outbox& out) {
  const llm::ApiError kept{error.status, ctx.arena->Copy(error.code), ctx.arena->Copy(error.message),
                           ctx.arena->Copy(error.param)};
  answer.undecided = false;
  answer.reading = Reading::kBytes;
  answer.carry.Release();
  answer.splitter = {};
  answer.waiting.reset();
  answer.inflater.reset();
  record.time_to_first_token_us = 0;
  DropUpstream(out);
  attempt.last = failure;
  if (trace != nullptr) {
    TraceAttemptEnd(failure);
  }
  ReportHealth(failure);
  if (failure != AttemptFailure::kNone && MayRetry(failure)) {
    record.error = "";
    ScheduleRetry(out);
  } else {
    Fail(kept, outcome, out);
  }
}

// The whole answer has been translated.
void Exchange::State::AnswerTranslated(std::string_view body, Outbox& out) {
  const translation::Translation& done = *attempt.translation;
  if (!answer.meter.reported() && done.embedded_tokens() > 0) {
    answer.meter.ReadWhole(body, record.tokens);  // the client's name for them is known
  }
  std::string_view pause = ctx.arena->Copy(answer.waiting->lines.view());
  if (pause.empty() && done.retry_after_s() >= 0) {  // Google says it in the body
    pause = ctx.arena->Copy(std::to_string(done.retry_after_s()));
  }
  record.status = static_cast<uint16_t>(done.status());
  record.response_bytes +=
      answer.writer.Own(done.status(), done.content_type(), body, IdsNow(),
                        Join({DroppedLine(), pause.empty() ? "" : "Retry-After: ", pause, pause.empty() ? "" : "\r\n"}),
                        AskerNow(), *ctx.arena, out.client);
  request.close = request.close || !answer.writer.keeps_connection();
  EndAnswer(out);
}

}  // namespace aurora::exchange
