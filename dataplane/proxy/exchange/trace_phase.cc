// What telemetry gets to know of a request (dataplane/telemetry/tracing/trace.h). Each function requires `trace`.
#include "dataplane/proxy/exchange/state.h"

namespace aurora::exchange {
namespace {

std::string_view NameOfFailure(AttemptFailure failure) {
  switch (failure) {
    case AttemptFailure::kConnect:
      return "connect";
    case AttemptFailure::kReset:
      return "reset";
    case AttemptFailure::kConnectTimeout:
      return "connect_timeout";
    case AttemptFailure::kFirstByteTimeout:
      return "timeout";
    case AttemptFailure::kBadResponse:
      return "bad_response";
    case AttemptFailure::kNone:
    case AttemptFailure::kRateLimited:
    case AttemptFailure::kServerError:
      break;  // the status says it
  }
  return "";
}

}  // namespace

telemetry::Attempt* Exchange::State::OpenAttempt() {
  const bool open = !trace->attempts.empty() && trace->attempts.back().ended_us == 0;
  return open ? &trace->attempts.back() : nullptr;
}

void Exchange::State::TraceAttempt() {
  TraceAttemptEnd(AttemptFailure::kNone);  // one whose answer made this node send the request again
  const routing::Candidate& candidate = attempt.route.candidates[attempt.current];
  telemetry::Attempt& begun = trace->attempts.emplace_back();
  begun.span = ctx.rng.Next() | 1;
  begun.began_us = (ctx.now - request.started).micros();
  begun.type = attempt.provider->type;
  begun.provider = attempt.provider->name;
  begun.credential = attempt.credential == nullptr ? "" : attempt.credential->id;
  begun.model = routing::UpstreamName(catalog(), candidate, request.asked());
  begun.host = attempt.provider->host;
  begun.port = attempt.provider->port;
}

void Exchange::State::TraceAttemptEnd(AttemptFailure failure) {
  if (telemetry::Attempt* const ended = OpenAttempt(); ended != nullptr) {
    ended->ended_us = std::max<int64_t>((ctx.now - request.started).micros(), 1);
    ended->error = NameOfFailure(failure);
  }
}

void Exchange::State::TraceStatus(int status) {
  if (telemetry::Attempt* const answering = OpenAttempt(); answering != nullptr) {
    answering->status = static_cast<uint16_t>(status);
  }
}

void Exchange::State::TraceChunk(std::string_view bytes) {
  telemetry::Attempt* const answering = OpenAttempt();
  if (answering == nullptr || record.status >= 300) {
    return;
  }
  const int64_t now_us = std::max<int64_t>((ctx.now - request.started).micros(), 1);
  const int64_t before_us = std::exchange(answering->last_chunk_us, now_us);
  if (before_us != 0) {
    answering->chunk_gaps.Merge(
        telemetry::Histogram::Of(static_cast<double>(now_us - before_us) / 1e6, telemetry::kSecondBounds));
  }
  if (trace->context.sampled()) {
    trace->finish_reason.Read(bytes);
    if (before_us == 0) {
      answering->response = telemetry::ReadResponseNames(bytes);
    }
  }
}

void Exchange::State::EndTrace() {
  if (telemetry::Attempt* const last = OpenAttempt(); last != nullptr) {
    TraceAttemptEnd(record.outcome == model::Outcome::kTimeout ? AttemptFailure::kFirstByteTimeout
                    : record.outcome == model::Outcome::kServerError && last->status < 400 ? AttemptFailure::kReset
                                                                                           : AttemptFailure::kNone);
    last->answered = last->status != 0;
    last->first_chunk_us = std::max<int64_t>(record.time_to_first_token_us - last->began_us, 0);
  }
  trace->route = request.endpoint == nullptr ? std::string_view() : request.endpoint->path;
  trace->record = record;
  ctx.recorder->done(std::move(trace));
}

}  // namespace aurora::exchange
