#include "dataplane/proxy/explain/explain.h"

#include "dataplane/base/json/json.h"
#include "dataplane/base/json/json_writer.h"
#include "tests/dataplane/proxy/admission/counters.h"
#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/test.h"

namespace aurora::explain {
namespace {

using exchange::Has;

constexpr std::string_view kBody = R"({"model":"gpt-4o","messages":[]})";

struct Node : exchange::Harness {
  Explanation Ask(std::string_view body = kBody, std::string path = "/v1/chat/completions") {
    context.snapshot = MakeSnapshot();
    return Explain(context, {.key = key.id, .path = std::move(path), .body = std::string(body)});
  }
};

}  // namespace

TEST_CASE("a request that passes is explained by the provider that it would go to, and nothing changes by it") {
  Node node;
  node.AddProvider("backup", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"gpt-4o"});
  const Explanation out = node.Ask();
  CHECK(out.result == "sent to provider openai");
  CHECK(out.status == 0);
  CHECK(out.user_path == "/team");
  REQUIRE(out.targets.size() == 2);
  CHECK(out.targets[0].provider == "openai");
  CHECK(out.targets[0].place == 1);
  CHECK(out.targets[1].place == 2);
  CHECK(out.targets[1].reason == "tried if earlier targets fail");
  CHECK(node.arena.used() == 0);
}

TEST_CASE("an explanation asks the limits, and takes nothing from them") {
  admission::Counters counters;
  Node node;
  node.key.counted = {counters.Limit(model::LimitUnit::kRequests, 1)};
  const std::shared_ptr<model::Snapshot> snapshot = node.MakeSnapshot();
  snapshot->counts = true;
  node.context.snapshot = snapshot;
  node.context.charges = counters.charges();
  const Asked asked{.key = node.key.id, .body = std::string(kBody)};

  CHECK(Explain(node.context, asked).status == 0);
  CHECK(Explain(node.context, asked).status == 0);
  CHECK(counters.Spent() == 0);

  node.Send(exchange::Post(asked.path, kBody));
  const Explanation rejected = Explain(node.context, asked);
  CHECK(rejected.code == "rate_limit_exceeded");
  REQUIRE(rejected.limits.size() == 1);
  CHECK(rejected.limits[0].left == 0);
}

TEST_CASE("the rule of an alias sees the person, also if the key names people only in the body") {
  Node node;
  node.key.person_from_body = true;
  model::Alias& alias = node.catalog->aliases["chat"] = {.name = "chat", .targets = {{.model = "gpt-4o"}}};
  alias.rules.push_back({.name = "chat",
                         .targets = {{.model = "claude"}},
                         .condition = {.user_path = "/team/ann", .tag = "", .text = "rule 1"}});
  node.context.snapshot = node.MakeSnapshot();

  const Explanation out = Explain(
      node.context,
      {.key = node.key.id, .body = R"({"model":"chat","messages":[{"role":"user","content":"hi"}]})", .person = "ann"});
  CHECK(out.alias_rule == "rule 1");
  CHECK(out.result == "sent to provider anthropic");
}

TEST_CASE("a request that needs other calls is explained with them") {
  Node node;
  node.AddProvider("bedrock", model::ProviderType::kBedrock, model::Dialect::kConverse, "", {"nova", "titan"});
  CHECK(node.Ask(R"({"model":"nova","messages":[{"role":"user","content":[{"type":"image_url","image_url":)"
                 R"({"url":"https://a.test/b.png"}}]}]})")
            .result == "sent to provider bedrock, once the files that it names were fetched");
  CHECK(node.Ask(R"({"model":"titan","input":["a","b"]})", "/v1/embeddings").result ==
        "sent to provider bedrock, one request for each text");
}

TEST_CASE("an open circuit and a resting credential are named, and a probe is not used up") {
  Node node;
  node.AddProvider("backup", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"gpt-4o"});
  const model::Provider& openai = node.catalog->providers[0];
  for (int i = 0; i < openai.resilience.breaker_failures; ++i) {
    node.health.ConnectFailed(openai, node.context.now);
  }
  node.health.CoolCredential(node.catalog->providers[2].credentials[0].slot, node.context.now + Duration::Seconds(5));
  const Explanation out = node.Ask();
  REQUIRE(out.targets.size() == 2);
  CHECK(out.targets[0].provider == "backup");
  CHECK(Has(out.targets[0].reason, "1 of its 1 credentials are in cooldown"));
  CHECK(Has(out.targets[1].reason, "its circuit is open"));
  node.context.now = node.context.now + openai.resilience.breaker_open;
  CHECK(Has(node.Ask().result, "sent to provider openai"));
  CHECK(node.health.TryTarget({openai, 0}, node.context.now));  // the probe is still there for a real request
}

TEST_CASE("a refusal has the client's error, and every model says why it is left out") {
  Node node;
  node.key.denied_models = {"gpt-4o"};
  const Explanation out = node.Ask();
  CHECK(out.status == 403);
  CHECK(out.code == "model_not_allowed");
  CHECK(Has(out.result, "the model is in its denied_models"));
  REQUIRE(out.targets.size() == 1);
  CHECK(out.targets[0].place == 0);
  CHECK(out.targets[0].reason == "the key may not use it: the model is in its denied_models");
  node.key.denied_models.clear();
  node.catalog->models[0].enabled = false;
  CHECK(node.Ask().targets[0].reason == "the model is disabled");
  CHECK(node.Ask(kBody, "/nowhere").code == "not_found");
  CHECK(node.Ask("{", "/v1/chat/completions").code == "invalid_json");
  CHECK(node.Ask(kBody, "/v1/chat completions").status == 400);
}

TEST_CASE("an explanation is JSON whatever the request and the error say") {
  Node node;
  const Explanation out = node.Ask(R"({"model":"a\"b\n","messages":[]})");
  CHECK(out.code == "model_not_found");
  CHECK(Has(out.result, "a\"b"));
  const std::string text = JsonOf({out});
  dialect::JsonTree json;
  REQUIRE(json.Parse(text));
  std::string result;
  dialect::AppendUnescaped(result, json.root()["result"].text());
  CHECK(result == out.result);
  CHECK(json.root()["targets"].is_array());
}

TEST_CASE("a key is found by its id or name, and no other is taken for it") {
  Node node;
  node.key.name = "search";
  node.context.snapshot = node.MakeSnapshot();
  const auto ask = [&](std::string key) {
    return Explain(node.context, {.key = std::move(key), .body = std::string(kBody)});
  };
  CHECK(ask("search").auth_key_id == "key-1");
  CHECK(ask("key-1").auth_key_name == "search");
  CHECK(ask("sear").code == kNoKey);
}

TEST_CASE("loops that see another circuit are counted in the answer") {
  Explanation closed;
  closed.result = "sent to provider a";
  closed.targets = {{.provider = "a", .model = "m", .place = 1, .reason = "asked first"}};
  Explanation open = closed;
  open.targets[0].open = true;
  CHECK(Has(JsonOf({closed, open}), R"("reason":"asked first; its circuit is open on 1 of 2 loops")"));
  CHECK(Has(JsonOf({closed, closed}), R"("reason":"asked first")"));
  CHECK(JsonOf({}) == "{}");
}

}  // namespace aurora::explain
