// Answers that this node writes itself, and the end of an exchange.
#include <string>

#include "dataplane/proxy/exchange/state.h"
#include "dataplane/routing/router/models.h"
#include "dataplane/base/types/charge.h"
#include "shared/http/encoder.h"
#include "shared/http/url.h"

namespace aurora::exchange {

void Exchange::State::Fail(const llm::ApiError& error, model::Outcome outcome, Outbox& out,
                           std::string_view extra_lines) {
  NoteFirstError(error.message);
  if (answer.early) {  // the client has a head already, so the error is an event of the stream
    DropUpstream(out);
    BreakAnswer(error, out);
    record.status = static_cast<uint16_t>(error.status);
    Finish(outcome, out);
    return;
  }
  const size_t bound = llm::ErrorBytesMax(error);
  char* text = ctx.arena->Allocate(bound);
  http::Buffer body(std::span<char>(text, bound));
  llm::RenderError(request.dialect, error, body);
  Answer(error.status, "application/json", body.view(), extra_lines, outcome, out);
}

void Exchange::State::Answer(int status, std::string_view content_type, std::string_view body,
                             std::string_view extra_lines, model::Outcome outcome, Outbox& out) {
  constexpr uint32_t kSwallowLimit = 1u << 20;
  if (!request.ended && (request.awaits_continue || request.swallowed >= kSwallowLimit)) {
    request.close = true;  // the following bytes may or may not be a body, or are too many to wait for
  }
  record.response_bytes = answer.writer.Own(status, content_type, body, IdsNow(), extra_lines,
                                            AskerNow(), *ctx.arena, out.client);
  record.status = static_cast<uint16_t>(status);
  if (request.release_next) {
    request.release_next = false;
  }
  DropUpstream(out);
  if (request.ended || request.awaits_continue) {
    out.close_client = out.close_client || !KeepsConnection();
    Finish(outcome, out);
    return;
  }
  record.outcome = outcome;
  phase = Phase::kSwallow;
  deadline = ctx.now + Duration::Seconds(2);
  total = Instant::Never();
}

void Exchange::State::AnswerModels(std::string_view path, Outbox& out) {
  constexpr std::string_view kModels = "/models";
  if (request.names_version) {
    request.dialect = model::Dialect::kAnthropic;
  }
  const model::AuthKey& key = *request.secret->key;
  const std::string_view segment = path.substr(path.find(kModels) + kModels.size());  // "" or "/" and a name
  std::string body;
  if (segment.size() > 1) {
    // Clients encode the name as one path segment: "openai%2Fgpt-4o". A name that cannot be decoded matches no model.
    std::string wanted;
    if (!http::PercentDecode(segment.substr(1), wanted)) {
      wanted = segment.substr(1);
    }
    body = listing::FindModel(catalog(), key, *ctx.health, ctx.now, request.dialect, wanted);
    if (body.empty()) {
      const std::string_view shown = std::string_view(wanted).substr(0, 128);
      Fail({404, "model_not_found", Join({"There is no model '", shown, "' for this key."}), "model"},
           model::Outcome::kClientError, out);
      return;
    }
  } else {
    body = listing::ListModels(catalog(), key, *ctx.health, ctx.now, request.dialect);
  }
  Answer(200, "application/json", ctx.arena->Copy(body), "", model::Outcome::kSuccess, out);
}

void Exchange::State::DropUpstream(Outbox& out) {
  if (!attempt.active) {
    return;
  }
  attempt.active = false;
  if (phase >= Phase::kFetch && phase <= Phase::kAwaitHead) {
    ctx.health->Unknown(TargetOf(attempt.current));
  }
  if (out.dial != nullptr) {
    out.dial = nullptr;  // the driver has not acted on it yet
  } else {
    out.close_upstream = true;
  }
}

void Exchange::State::Finish(model::Outcome outcome, Outbox& out) {
  AURORA_CHECK(phase != Phase::kFinished);
  phase = Phase::kFinished;
  deadline = total = Instant::Never();
  record.outcome = outcome;
  record.attempts = attempt.count;
  record.latency_us = (ctx.now - request.started).micros();
  if (attempt.count > 0) {
    record.upstream_us = (ctx.now - attempt.dialled).micros();
  }
  if (answer.reading == Reading::kJson || answer.reading == Reading::kPacked) {
    answer.meter.End(answer.carry, record.tokens);
  }
  record.unread = attempt.count > 0 && record.status >= 200 && record.status < 300 && !answer.meter.reported() &&
                  ReportsUsage();
  for (size_t i = 0; i < policy_steps; ++i) {
    steps[i].Settle(record);
  }
  if (cached != nullptr) [[unlikely]] {
    KeepAnswer();
  }
  if (record.metered && record.cached != model::Cached::kHit && request.snapshot != nullptr &&
      request.snapshot->catalog != nullptr) {
    Price();
  }
  if (attempt.failures != 0) [[unlikely]] {
    NoteEarlierFailures();
  }
  if (hold != nullptr) [[unlikely]] {
    SettleLimits();
  }
  if (trace != nullptr) [[unlikely]] {
    EndTrace();
  }
  out.finished = true;
}

void Exchange::State::Price() {
  const uint32_t index = attempt.route.count == 0 ? routing::kNoModel : attempt.route.candidates[attempt.current].model;
  const model::Facts* facts = index != routing::kNoModel ? catalog().models[index].facts.get()
                              : record.model.view().empty()
                                  ? nullptr
                                  : model::FactsOf(catalog(), record.provider.view(), record.model.view());
  if (facts == nullptr && catalog().prices.empty() && record.tokens.charged_nano_usd == 0) {
    return;
  }
  const model::Charge charge =
      model::ChargeOf(catalog(), facts, {.provider = record.provider.view(),
                                         .model = record.model.view(),
                                         .began_s = record.started_unix_us / 1'000'000,
                                         .failed = record.outcome != model::Outcome::kSuccess,
                                         .tokens = &record.tokens});
  record.cost_source = charge.source;
  record.cost_nano_usd = charge.nano_usd;
}

}  // namespace aurora::exchange
