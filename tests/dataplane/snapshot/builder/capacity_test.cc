#include <string>

#include "dataplane/snapshot/builder/builder.h"
#include "shared/schema/kinds.h"
#include "tests/dataplane/snapshot/builder/policy.h"
#include "tests/support/test.h"

namespace aurora::snapshot {
namespace {

config::ProviderConfig PooledProvider() {
  config::ProviderConfig provider;
  provider.name = "p";
  provider.base_url = "https://pool.test/v1";
  provider.models = {"gpt", "gpt-mini", "other"};
  provider.queue = Duration::Seconds(3);
  provider.pool = true;
  provider.address_concurrency = 4;
  return provider;
}

TEST_CASE("a model has the enabled Capacity with the most specific pattern") {
  Builder builder({PooledProvider()}, crypto::Secret());
  const auto put = [&](const std::string& name, const std::string& pattern, bool enabled) {
    v1::CapacitySpec spec;
    spec.set_name(name);
    spec.add_models(pattern);
    spec.set_enabled(enabled);
    builder.Apply(schema::kCapacity, name, spec.SerializeAsString());
  };
  const auto names = [&] {
    const auto catalog = builder.Build(1, "1")->catalog;
    std::string out;
    for (const model::Model& m : catalog->models) {
      out += (m.capacity == model::kNoCapacity ? "none" : catalog->capacities.at(m.capacity).name) + " ";
    }
    return out;
  };
  put("family", "p/gpt*", true);
  put("single", "p/gpt", true);
  CHECK(names() == "single family none ");
  put("all", "p/*", true);
  put("single", "p/gpt", false);
  CHECK(names() == "family family all ");
  builder.Apply(schema::kCapacity, "family", std::nullopt);
  CHECK(names() == "all all all ");
}

TEST_CASE("a Capacity keeps its quotas, and has defaults only for what is absent") {
  v1::CapacitySpec spec;
  spec.set_requests_per_minute(1);
  spec.set_tokens_per_minute(2);
  spec.set_input_tokens_per_minute(3);
  spec.set_output_tokens_per_minute(4);
  spec.set_concurrent_requests(5);
  model::Capacity c = *ConvertCapacity(spec.SerializeAsString());
  CHECK((c.requests == 1 && c.tokens == 2 && c.input_tokens == 3 && c.output_tokens == 4));
  CHECK((c.concurrent_requests == 5 && c.per_credential && c.output_weight == 1 && c.utilization == 0.95));
  spec.set_per_credential(false);
  spec.set_output_weight(0);
  spec.set_utilization(0.5);
  c = *ConvertCapacity(spec.SerializeAsString());
  CHECK((!c.per_credential && c.output_weight == 0 && c.utilization == 0.5));
}

TEST_CASE("an alias's wait of 0 differs from an absent one") {
  v1::AliasSpec spec;
  v1::AliasTarget* target = spec.add_targets();
  target->set_first_token_timeout_ms(1);
  target->set_idle_timeout_ms(2);
  target->set_hedge_after_ms(3);
  std::string elsewhere;
  const model::Alias absent = *ConvertAlias(spec.SerializeAsString(), "", &elsewhere);
  const model::AliasTarget& t = absent.targets.at(0);
  CHECK((!absent.queue.has_value() && !t.spill_after.has_value()));
  CHECK((t.first_token_timeout.millis() == 1 && t.idle_timeout.millis() == 2 && t.hedge_after.millis() == 3));
  spec.set_queue_ms(0);
  target->set_spill_after_ms(0);
  const model::Alias zero = *ConvertAlias(spec.SerializeAsString(), "", &elsewhere);
  CHECK((zero.queue == Duration() && zero.targets.at(0).spill_after == Duration()));
}

TEST_CASE("configured and stored providers have their queue and pool") {
  Builder builder({PooledProvider()}, crypto::Secret());
  v1::ProviderSpec spec;
  spec.set_name("q");
  spec.set_type(v1::PROVIDER_TYPE_OPENAI);
  spec.set_enabled(true);
  builder.Apply(schema::kProvider, "q", spec.SerializeAsString());
  spec.set_name("r");
  spec.set_queue_ms(0);
  spec.set_pool(true);
  spec.set_address_concurrency(2);
  builder.Apply(schema::kProvider, "r", spec.SerializeAsString());
  const auto catalog = builder.Build(1, "1")->catalog;
  const auto& p = catalog->providers;
  REQUIRE(p.size() == 3);
  CHECK((p[0].queue.millis() == 3000 && p[0].pool && p[0].address_concurrency == 4));
  CHECK((p[1].queue.millis() == 10'000 && !p[1].pool));
  CHECK((p[2].queue.millis() == 0 && p[2].pool && p[2].address_concurrency == 2));
}

TEST_CASE("a key's priority becomes its weight") {
  const auto weight = [](v1::KeyPriority priority) {
    v1::AuthKeyResolved key;
    key.mutable_spec()->set_priority(priority);
    return static_cast<int>(ConvertAuthKey("k", key.SerializeAsString())->key->priority);
  };
  CHECK(weight(v1::KEY_PRIORITY_LOW) == 1);
  CHECK(weight(v1::KEY_PRIORITY_UNSPECIFIED) == 4);
  CHECK(weight(v1::KEY_PRIORITY_HIGH) == 16);
}

}  // namespace
}  // namespace aurora::snapshot
