#include "dataplane/main/cache_wiring.h"

#include <charconv>
#include <optional>
#include <string>

#include "shared/config/hostport.h"

namespace aurora::server {

static_assert(static_cast<int>(cache::Readers::kAll) == static_cast<int>(config::CacheScope::kAll) &&
              static_cast<int>(cache::Readers::kUserPath) == static_cast<int>(config::CacheScope::kUserPath));

CacheWiring::CacheWiring(const config::Config& config, metrics::Registry& registry, OpsRoutes& routes)
    : responses_(SharedStore::Make(config.server.kept_responses_bytes)) {
  if (config.cache.max_bytes > 0) {
    cache_ = std::make_shared<loop::SharedAnswers>(
        cache::Lru::Options{.bytes_max = static_cast<size_t>(config.cache.max_bytes), .ttl = config.cache.ttl},
        static_cast<cache::Readers>(config.cache.scope));
    registry.Add(cache_);
  }
  routes.Add("/responses",
             [this](const auto& request, const auto& responder) { ServeResponsePage(request, responder); });
}

void CacheWiring::Wire(Worker::Options& worker) const {
  worker.responses = responses_.get();
  worker.cache = cache_.get();
}

// The body is "+" and the page, or empty if this node does not have the response.
void CacheWiring::ServeResponsePage(const httpd::Request& request, const httpd::Responder& responder) const {
  if (!config::IsLoopbackHost(request.peer) || request.method != http::Method::kPost) {
    responder.Send(403, "this is for the control plane of this machine\n");
    return;
  }
  const std::string_view text = request.Header("x-aurora-offset");
  size_t offset = 0;
  std::from_chars(text.data(), text.data() + text.size(), offset);
  const std::optional<std::string> page =
      responses_ == nullptr ? std::nullopt
                            : responses_->Page(request.body, request.Header("x-aurora-id"), uv::Loop::Now(), offset);
  responder.Send(200, page.has_value() ? "+" + *page : "");
}

}  // namespace aurora::server
