#include "dataplane/main/cache_wiring.h"

#include <optional>
#include <string>

#include "shared/erasure/selection.h"

namespace aurora::server {

static_assert(static_cast<int>(cache::Readers::kAll) == static_cast<int>(config::CacheScope::kAll) &&
              static_cast<int>(cache::Readers::kUserPath) == static_cast<int>(config::CacheScope::kUserPath));

CacheWiring::CacheWiring(const config::Config& config, metrics::Registry& registry, ControlCalls& calls)
    // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): The member owns the store.
    : responses_(SharedStore::Make(config.server.kept_responses_bytes)) {
  if (config.cache.max_bytes > 0) {
    cache_ = std::make_shared<loop::SharedAnswers>(
        cache::Lru::Options{.bytes_max = static_cast<size_t>(config.cache.max_bytes), .ttl = config.cache.ttl},
        static_cast<cache::Readers>(config.cache.scope));
    registry.Add(cache_);
  }
  calls.Add(DataPlaneCall::kReadResponse, std::bind_front(&CacheWiring::ServeResponsePage, this));
}

void CacheWiring::Wire(Worker::Options& worker) const {
  worker.responses = responses_.get();
  worker.cache = cache_.get();
}

void CacheWiring::Erase(const erasure::Selection& erasures) const {
  if (cache_ != nullptr) {
    cache_->Clear();
  }
  if (responses_ != nullptr && erasures.has_people()) {
    responses_->Erase([&erasures](std::string_view owner) {
      const size_t path = owner.find('/');
      return path != std::string_view::npos && erasures.ErasesRequest(owner.substr(path), /*started_at_us=*/0);
    });
  }
}

void CacheWiring::ServeResponsePage(const DataPlaneCall& call, const channel::Reply& reply) const {
  const DataPlaneCall::ResponsePage& read = call.read_response();
  const std::optional<std::string> page =
      responses_ == nullptr ? std::nullopt
                            : responses_->Page(read.auth_key_id(), read.id(), uv::Loop::Now(), read.offset());
  reply(page.has_value() ? "+" + *page : "");
}

}  // namespace aurora::server
