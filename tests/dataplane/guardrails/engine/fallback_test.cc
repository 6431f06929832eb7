// A workflow with `fallback: false` uses no later order, whatever has become of the first one.
#include <string>
#include <vector>

#include "tests/dataplane/guardrails/engine/clients.h"
#include "tests/support/test.h"

namespace aurora::guard {
namespace {

Workflow WithoutFallback(std::string provider = "") {
  Workflow workflow;
  workflow.provider = std::move(provider);
  workflow.fallback = false;
  return workflow;
}

// The providers a, b and c have the model m, and these are the targets of the alias `any`.
struct OrdersRig : Rig {
  OrdersRig(const Workflow& workflow, std::vector<model::AliasTarget> targets) : Rig({}, {workflow}) {
    for (const char* const name : {"a", "b", "c"}) {
      h.AddProvider(name, model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"m"});
    }
    h.catalog->aliases["any"] = {.name = "any", .targets = std::move(targets)};
  }

  const model::Provider& provider(std::string_view name) const {
    return h.catalog->providers[h.catalog->provider_by_name.find(name)->second];
  }
  void Cool(std::string_view name) {
    h.health.CoolCredential(provider(name).credentials[0].slot, h.context.now + Duration::Seconds(30));
  }
  void OpenBreaker(std::string_view name) {
    for (int i = 0; i < provider(name).resilience.breaker_failures; ++i) {
      h.health.ConnectFailed(provider(name), h.context.now);
    }
  }

  // The providers that a request tries, in the order of the alphabet, while none can be reached.
  std::string Tried(const std::string& model = "any") {
    h.Send(Post("/v1/chat/completions", R"({"model":")" + model + R"(","messages":[]})"));
    std::string log;
    for (int i = 0; i < 20 && h.client.empty(); ++i) {
      const std::string news = h.TakeLog();
      log += news;
      Has(news, "dial") ? h.UpstreamFails(exchange::UpstreamFailure::kConnect) : h.Advance(Duration::Seconds(1));
    }
    std::string tried;
    for (const std::string name : {"a", "b", "c"}) {
      tried += Has(log, "dial " + name) ? name : "";
    }
    return tried;
  }
};

const std::vector<model::AliasTarget> kInOrder = {
    {.model = "a/m"}, {.model = "b/m", .order = 1}, {.model = "c/m", .order = 2}};

TEST_CASE("without fallback, a first order that fails, is in cooldown or has an open circuit leads to no later one") {
  const std::string model = GENERATE("any", "m");
  CHECK(OrdersRig(Workflow(), kInOrder).Tried(model) == "abc");
  CHECK(OrdersRig(WithoutFallback(), kInOrder).Tried(model) == "a");

  OrdersRig cooling(WithoutFallback(), kInOrder);
  cooling.Cool("a");
  CHECK(cooling.Tried(model).find_first_of("bc") == std::string::npos);

  OrdersRig open(WithoutFallback(), kInOrder);
  open.OpenBreaker("a");
  CHECK(open.Tried(model) == "a");
}

TEST_CASE("without fallback, the targets of the first order still stand in for each other") {
  CHECK(OrdersRig(WithoutFallback(), {{.model = "a/m"}, {.model = "b/m"}, {.model = "c/m", .order = 1}}).Tried() ==
        "ab");
}

TEST_CASE("the workflow of a later target ends the fallbacks there, also if that target is passed over") {
  OrdersRig rig(WithoutFallback("b"), kInOrder);
  rig.OpenBreaker("b");
  CHECK(rig.Tried().find('c') == std::string::npos);
}

TEST_CASE("without fallback, a first target that is gone leads to no later order") {
  OrdersRig rig(WithoutFallback(), {{.model = "disabled/m"}, {.model = "b/m", .order = 1}});
  CHECK(rig.Tried() == "");
  CHECK(Has(rig.h.client, "HTTP/1.1 404 "));
  CHECK(Has(rig.h.client, "fallback: false"));
}

TEST_CASE("without fallback, a key begins with the first order that it may use") {
  OrdersRig rig(WithoutFallback(), kInOrder);
  rig.h.key.allowed_providers = {{"b", "c"}};
  CHECK(rig.Tried() == "b");
}

}  // namespace
}  // namespace aurora::guard
