#include "dataplane/proxy/exchange/response/cache_lookup.h"

#include "dataplane/proxy/exchange/response/response_relay.h"

namespace aurora::exchange {

admission::Rejected CacheLookup::Find(const Context& context, const cache::Fingerprint& request, ClientResponse& client,
                                      model::UsageRecord& record) {
  use_ = cache::Use::Begin(*context.cache, request, context.now);
  if (use_ == nullptr) {
    return std::nullopt;
  }
  record.cached = hit() ? model::Cached::kHit : model::Cached::kMiss;
  client.set_common_headers(use_->AddTo(client.common_headers(), context.now));
  if (!hit() && use_->only_cached()) {
    return admission::ClientError(504, "not_cached",
                                  "Cache-Control is only-if-cached, and there is no cached response.");
  }
  return std::nullopt;
}

Ending CacheLookup::Respond(ClientResponse& client, Outbox& out) const {
  const cache::Answer& found = *use_->found();
  if (found.events) {
    client.provisional() ? client.Confirm() : client.BeginStream(found.type, found.lines, out);
    client.Write(Approved(found.body), out);
  } else if (!client.provisional()) {
    client.Send(200, found.type, Approved(found.body), found.lines, out);
  } else if (!client.WriteAsEvent(false, true, Approved(found.body), out)) {
    return Ending(
        Rejection{{502, "provider_error", "The cached response is no stream.", ""}, model::Outcome::kServerError});
  }
  return Ending(EndReason::kComplete);
}

void CacheFill::Add(Approved bytes) {
  too_long_ = too_long_ || bytes.bytes().size() > use_.bytes_max() - answer_.body.size();
  if (too_long_) {
    std::string().swap(answer_.body);
    return;
  }

  // A body that arrives in parts is relayed, so it will have the announced size. Growing would copy it on the loop.
  if (!answer_.body.empty() && announced_ <= use_.bytes_max()) {
    answer_.body.reserve(announced_);
  }
  answer_.body += bytes.bytes();
}

void CacheFill::Store(const Context& context, const routes::RouteInfo& route, const model::UsageRecord& record,
                      const translation::Translation* translation, bool events) {
  // A hit passes no guardrail, so what one could not check is not stored.
  if (too_long_ || record.outcome != model::Outcome::kSuccess || record.unread ||
      record.guarded == model::Guarded::kSkipped) {
    return;
  }
  if (translation != nullptr && !translation->relays_answer()) {
    answer_.type = events ? translation->stream_type() : translation->content_type();
    answer_.lines = TranslationHeaders(*translation, *context.arena);
  }
  answer_.events = events;
  answer_.made = context.now;
  use_.Keep(route, std::move(answer_));
}

}  // namespace aurora::exchange
