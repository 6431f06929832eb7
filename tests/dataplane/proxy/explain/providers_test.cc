// How a loop finds its providers.
#include "dataplane/proxy/explain/providers.h"

#include <nlohmann/json.hpp>

#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/test.h"

namespace aurora::explain {
namespace {

using Json = nlohmann::json;

struct Loop : exchange::Harness {
  std::vector<ProviderSeen> See(bool models = false) {
    context.snapshot = MakeSnapshot();
    return SeenOf(context, models);
  }
};

}  // namespace

TEST_CASE("a provider is seen with its circuit, the keys that rest and how soon it answers") {
  Loop loop;
  const model::Provider& provider = loop.catalog->providers[0];
  CHECK(loop.See()[0].circuit == health::BreakerState::kClosed);
  CHECK(loop.See()[0].models.empty());
  CHECK(loop.See(true)[0].models == std::vector<std::string>{loop.catalog->models[0].id});
  const model::Slot model = loop.catalog->models[0].slot;
  loop.health.latencies().Asked(model, true, loop.context.now);
  loop.health.latencies().Answered(model, true, Duration::Millis(300));
  loop.health.CoolCredential(provider.credentials[0].slot, loop.context.now + Duration::Seconds(5));
  ProviderSeen seen = loop.See()[0];
  CHECK(seen.answers_after_ms == 300);
  REQUIRE(seen.keys.size() == provider.credentials.size());
  CHECK(seen.keys[0].rests_ms == 5000);
  for (int i = 0; i < provider.resilience.breaker_failures; ++i) {
    loop.health.AnswerFailed({provider, model}, loop.context.now);
  }
  CHECK(loop.See()[0].failing.contains(loop.catalog->models[0].id));
  for (int i = 0; i < provider.resilience.breaker_failures; ++i) {
    loop.health.ConnectFailed(provider, loop.context.now);
  }
  seen = loop.See()[0];
  CHECK(seen.circuit == health::BreakerState::kOpen);
  CHECK(seen.failing.empty());  // the provider's trouble says it all
}

TEST_CASE("over all loops the worst counts, and a provider that only one of them knows is left out") {
  ProviderSeen well;
  well.name = "a";
  well.keys = {{"main", 0}};
  ProviderSeen ill = well;
  ill.circuit = health::BreakerState::kOpen;
  ill.failing = {"m"};
  ill.keys[0].rests_ms = 700;
  ill.answers_after_ms = 40;
  ProviderSeen other;
  other.name = "b";
  const Json out = Json::parse(JsonOf({{well}, {ill, other}}));
  REQUIRE(out["providers"].size() == 1);
  const Json& seen = out["providers"][0];
  CHECK(seen["circuit"] == "open");
  CHECK(seen["failing_models"] == Json::array({"m"}));
  CHECK(seen["keys"][0]["rests_ms"] == 700);
  CHECK(seen["answers_after_ms"] == 40);
  CHECK(Json::parse(JsonOf(std::vector<std::vector<ProviderSeen>>()))["providers"].empty());
}

TEST_CASE("a tested key is written with what the provider said") {
  TriedKey key;
  key.id = "main";
  key.problem = "GET a/models: answered 401 \"no\"";
  const Json out = Json::parse(JsonOf(std::vector<TriedKey>{key}));
  CHECK(out["keys"][0]["problem"] == key.problem);
  CHECK(out["keys"][0]["untested"] == false);
}

}  // namespace aurora::explain
