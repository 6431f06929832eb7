#include "dataplane/proxy/exchange/response/cache_lookup.h"

#include "dataplane/proxy/exchange/response/response_relay.h"
#include "dataplane/proxy/exchange/tools.h"

namespace aurora::exchange {

admission::Rejected CacheLookup::Find(const Context& context, const cache::Question& question, ClientResponse& client,
                                      model::UsageRecord& record) {
  use_ = cache::Use::Begin(*context.cache, question, context.now, context.tools->sha256);
  if (!active()) {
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

void CacheLookup::Respond(ClientResponse& client, Outbox& out) const {
  const cache::Answer& found = *use_->found();
  if (found.events) {
    client.BeginStream(found.type, found.lines, out);
    client.Write(found.body, out);
  } else {
    client.Send(200, found.type, found.body, found.lines, out);
  }
  client.End(out);
}

void CacheLookup::Copy(const http::Head& head, bool decompressed, ClientResponse& client) {
  // Into a provisional stream a whole response is written as an event, which another client could not read.
  if (head.status == 200 && (decompressed || answer::IsIdentity(head)) &&
      (answer::HasEvents(head) || !client.provisional())) {
    use_->Copy(head.Value(http::HeaderId::kContentType), client.writer());
  }
}

void CacheLookup::Store(const Context& context, const routes::RouteInfo& route, const model::UsageRecord& record,
                        const translation::Translation* translation, const ClientResponse& client) {
  // A hit passes no guardrail, so what one could not check is not stored.
  if (record.outcome != model::Outcome::kSuccess || record.unread || record.guarded == model::Guarded::kSkipped) {
    return;
  }
  const bool events = client.events();
  if (translation == nullptr || translation->relays_answer()) {
    use_->Keep(route, events, "", "", context.now);
  } else {
    use_->Keep(route, events, events ? translation->stream_type() : translation->content_type(),
               TranslationHeaders(*translation, *context.arena), context.now);
  }
}

}  // namespace aurora::exchange
