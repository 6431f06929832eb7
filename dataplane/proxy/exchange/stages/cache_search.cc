#include "dataplane/proxy/exchange/stages/cache_search.h"

#include <memory>

#include "dataplane/proxy/exchange/attempts/target.h"

namespace aurora::exchange {

// Returns what the policy adds to the request, as far as that changes its response.
std::string CacheSearch::KeyOfPolicy() const {
  std::string key = routing_.filters.CacheKey();
  if (const model::TargetDefaults* const defaults = attempts_.defaults(); defaults != nullptr) {
    key += "\n" + defaults->reasoning_effort + " " + std::to_string(defaults->max_tokens) + defaults->extra_body;
    for (const std::string& path : defaults->drop_fields) {
      key.append("\ndrop ").append(path);
    }
  }

  // A cached response may come from a fallback, so a rule only shares responses with rules that have the same targets.
  if (const model::Alias* const alias = attempts_.route().alias; alias != nullptr && !alias->condition.text.empty()) {
    for (const model::AliasTarget& target : alias->targets) {
      key.append("\nrule ").append(target.model);
    }
  }
  return key;
}

Next CacheSearch::Search(Outbox& out) {
  constexpr size_t kHashedBytesMax = size_t{512} << 10;  // on the loop, in a few milliseconds at worst
  const ClientRequest& request = client_.request;
  const model::Catalog& catalog = client_.catalog();
  const std::string of_policy = KeyOfPolicy();
  const cache::Question question{.route = &request.route(),
                                 .path = request.route().path,
                                 .target = request.target(),
                                 .lines = request.headers(),
                                 .body = request.body(),
                                 .model_there = routing::UpstreamName(catalog, attempts_.target(), request.model()),
                                 .provider = &catalog.providers[attempts_.target().provider],
                                 .key = &client_.admission.key(),
                                 .guards_number = catalog.guards_number,
                                 .rules = routing_.filters.features().rules,
                                 .of_filters = of_policy};

  const auto job = std::make_shared<FingerprintJob>(question, context_.cache->rules().readers);
  const auto find = [&client = client_, &cache = routing_.cache, job](Outbox& /*later*/) {
    return Next::Unless(cache.Find(client.context(), job->fingerprint(), client.response, client.record()),
                        Next::kAttemptDue);
  };
  if (context_.options.offloads && question.body.size() > kHashedBytesMax) {
    return waiting_.Offload(client_, job, find, out);
  }
  job->Run();
  return find(out);
}

Next CacheSearch::Respond(Outbox& out) {
  RecordTarget(client_, attempts_, /*attempt=*/nullptr);
  client_.record().model_slot = model::kNoSlot;  // The metrics of a model count what its provider has served.
  client_.record().status = 200;
  return routing_.cache.Respond(client_.response, out);
}

}  // namespace aurora::exchange
