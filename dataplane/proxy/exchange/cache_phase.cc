// The response cache (dataplane/cache/use.h): it may answer instead of a provider, and keeps what a provider answered.
#include "dataplane/proxy/exchange/state.h"

namespace aurora::exchange {

// False: the request has been answered.
bool Exchange::State::AskCache(Outbox& out) {
  if (!steps.features.cache || request.endpoint->handling != heads::Handling::kRelay) {
    return true;
  }
  const routing::Candidate& first = attempt.route.candidates[0];
  const cache::Question question{.route = request.endpoint,
                                 .path = request.endpoint->path,
                                 .target = request.target().substr(request.path_model_size),
                                 .lines = request.lines(),
                                 .body = request.body(),
                                 .model_there = routing::UpstreamName(catalog(), first, request.asked()),
                                 .provider = &ProviderOf(first.provider),
                                 .key = request.secret->key.get(),
                                 .guards_number = catalog().guards_number,
                                 .rules = steps.features.rules};
  cached = cache::Use::Begin(*ctx.cache, question, ctx.now, ctx.tools->sha256);
  if (cached == nullptr) {
    return true;
  }
  record.cached = cached->found() == nullptr ? model::Cached::kMiss : model::Cached::kHit;
  answer.writer.AddLines(cached->AddTo(answer.writer.lines(), ctx.now));
  if (cached->found() == nullptr && cached->only_cached()) {
    Fail({504, "not_cached", "Cache-Control says only-if-cached, and the cache has no answer to this request.", ""},
         model::Outcome::kClientError, out);
    return false;
  }
  return true;
}

void Exchange::State::AnswerFromCache(Outbox& out) {
  const cache::Answer& found = *cached->found();
  const routing::Candidate& first = attempt.route.candidates[0];
  record.provider = ProviderOf(first.provider).name;
  record.provider_slot = ProviderOf(first.provider).slot;
  record.model = routing::ModelName(catalog(), first, request.asked());
  record.status = 200;
  if (found.events) {
    answer.writer.BeginEvents(IdsNow(), AskerNow(), found.lines, *ctx.arena, out.client, found.type);
    record.response_bytes = answer.writer.Body(found.body, *ctx.arena, out.client);
  } else {
    record.response_bytes =
        answer.writer.Own(200, found.type, found.body, IdsNow(), found.lines, AskerNow(), *ctx.arena, out.client);
  }
  request.close = request.close || !answer.writer.keeps_connection();
  EndAnswer(out);
}

// The exchange ends. An answer that a client cannot have got whole is not kept.
void Exchange::State::KeepAnswer() {
  if (record.outcome != model::Outcome::kSuccess || record.unread) {
    return;
  }
  const translation::Translation* const translated = attempt.translation.get();
  const bool events = answer.writer.events();
  if (translated == nullptr || translated->relays_answer()) {
    cached->Keep(*request.endpoint, events, "", "", ctx.now);
  } else {
    cached->Keep(*request.endpoint, events, events ? translated->stream_type() : translated->content_type(),
                 DroppedLine(), ctx.now);
  }
}

}  // namespace aurora::exchange
