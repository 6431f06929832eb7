// PolicyRig: a policy with one key and two providers, and the counters of a node that is alone. It has no exchange and
// no HTTP. Thread: one test.
#pragma once

#include <memory>
#include <string>

#include "dataplane/base/memory/arena.h"
#include "dataplane/proxy/admission/admission.h"
#include "tests/dataplane/proxy/admission/counters.h"

namespace aurora::admission {

class PolicyRig {
 public:
  PolicyRig() {
    environment.now = Instant::FromMicros(1'000'000);
    environment.unix_us = 1'767'571'200'000'000;
    environment.arena = &arena_;
    environment.health = &health_;
    environment.charges = counters.charges();
    key.id = "key-1";
    key.user_path = "/team";
    AddProvider("east", "small");
    AddProvider("west", "large");
  }

  void LimitTokens(int64_t max) { key.counted = {counters.Limit(model::LimitUnit::kTokens, max)}; }
  int64_t TokensLeft() { return key.counted[0].max - counters.Spent(); }

  // Makes `catalog` and `key` the current policy. The key's secret is "secret".
  const model::Snapshot& Publish() {
    auto snapshot = std::make_shared<model::Snapshot>();
    snapshot->catalog = std::make_shared<const model::Catalog>(catalog);
    snapshot->counts = !key.counted.empty();
    const model::SecretHash hash = crypto::Sha256Of("secret");
    auto shard = std::make_shared<model::KeyShard>();
    shard->emplace(hash, model::KeySecret{hash, 0, std::make_shared<const model::AuthKey>(key)});
    snapshot->key_shards[hash[0]] = shard;
    environment.snapshot = snapshot;
    return *snapshot;
  }
  Rejected Authenticate(Admission& admission, std::string_view credential = "secret") {
    return admission.Authenticate(credential, sha256_, nullptr, caller);
  }
  // 100 bytes of prompt and the first guess of the response make 525 tokens.
  static Demand SmallDemand() {
    return {.target = {0, 0}, .model = "small", .prompt_bytes = 100, .metering = routes::Metering::kReported};
  }

  Environment environment;
  model::Catalog catalog;
  model::AuthKey key;
  Caller caller;
  Counters counters;

 private:
  void AddProvider(const std::string& name, const std::string& model_name) {
    const auto index = static_cast<uint32_t>(catalog.providers.size());
    model::Provider& provider = catalog.providers.emplace_back();
    provider.name = name;
    provider.slot = index;
    provider.models = {model_name};
    model::Model& model = catalog.models.emplace_back();
    model.id = model.upstream_id = model_name;
    model.slot = model.provider_index = index;
    catalog.provider_by_name[name] = index;
    catalog.models_by_name[model_name] = {index};
    catalog.model_by_qualified_name[name + "/" + model_name] = index;
  }

  memory::Arena arena_;
  crypto::Sha256 sha256_;
  health::Health health_{Rng(1)};
};

}  // namespace aurora::admission
