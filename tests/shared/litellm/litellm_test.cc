// Documents from configurations of a LiteLLM proxy, as people write them.
#include <algorithm>

#include "tests/shared/litellm/support.h"
#include "tests/support/test.h"

namespace aurora::litellm {
namespace {

constexpr const char* kConfig = R"(model_list:
  - model_name: gpt-4o
    litellm_params:
      model: azure/gpt-4o-eu
      api_base: https://eu.openai.azure.com
      api_version: "2024-10-21"
      api_key: os.environ/AZURE_EU
      rpm: 6
      tpm: 1000
  - model_name: gpt-4o
    litellm_params: {model: gpt-4o, api_key: sk-written-out, rpm: 2}
    model_info: {input_cost_per_token: 0.0000025, max_input_tokens: 128000}
  - model_name: claude
    litellm_params:
      model: anthropic/claude-sonnet-4-5
  - model_name: local
    litellm_params: {model: my_server/llama, api_base: os.environ/LOCAL_URL}
  - model_name: "openai/*"
    litellm_params: {model: openai/*, api_key: os.environ/OTHER}
  - model_name: odd
    litellm_params: {model: sagemaker/x}
router_settings:
  routing_strategy: latency-based-routing
  num_retries: 0
  cooldown_time: 30
  fallbacks: [{gpt-4o: [claude, gone]}]
  model_group_alias: {gpt-4: gpt-4o}
  redis_host: cache
litellm_settings:
  request_timeout: 60
  max_budget: 100
  budget_duration: 30d
general_settings:
  master_key: sk-1234
)";

TEST_CASE("deployments become providers, and their shared name an alias with the fallbacks behind") {
  const Imported got = Read(kConfig, {{"LOCAL_URL", "http://127.0.0.1:8000/v1"}});
  CHECK(Spec(got, "Provider", "azure") ==
        R"({"type":"azure","base_url":"https://eu.openai.azure.com","api_version":"2024-10-21",)"
        R"("credentials":[{"id":"key-1","api_key":"env:AZURE_EU"}],)"
        R"("resilience":{"max_retries":2,"breaker_open_ms":30000},"timeouts":{"first_byte_ms":60000},)"
        R"("listed_models":[],"models":["gpt-4o-eu"]})");
  CHECK(Spec(got, "Alias", "gpt-4o") ==
        R"({"strategy":"latency","targets":[{"model":"azure/gpt-4o-eu","weight":6,"timeout_ms":60000},)"
        R"({"model":"openai-2/gpt-4o","weight":2,"timeout_ms":60000},)"
        R"({"model":"anthropic/claude-sonnet-4-5","order":1,"timeout_ms":60000}]})");
  CHECK(Has(Spec(got, "Provider", "openai-3"), R"("max_retries":-1)"));  // it has no fallback
  CHECK(Spec(got, "Alias", "gpt-4") == Spec(got, "Alias", "gpt-4o"));
  CHECK(Spec(got, "Provider", "anthropic").find("env:ANTHROPIC_API_KEY") != std::string::npos);
  CHECK(Spec(got, "Provider", "openai-3").find("http://127.0.0.1:8000/v1") != std::string::npos);
  // Clients go on asking for openai/MODEL.
  CHECK(Spec(got, "Provider", "openai").find("env:OTHER") != std::string::npos);
  CHECK(Spec(got, "Provider", "openai").ends_with(R"("listed_models":["openai/*"]})"));
  CHECK(Said(got, "model_list[4].model_name") == "nothing");
  CHECK(Spec(got, "Pricing", "openai-2/gpt-4o") == R"({"input_per_mtok":2.5,"output_per_mtok":10.0})");
  CHECK(Spec(got, "Model", "openai-2/gpt-4o") == R"({"context_window":128000})");
  CHECK(Spec(got, "Budget", "path:/@month") == R"({"limit_usd":100})");
}

TEST_CASE("the limits of a deployment become a Capacity that no deployment with other limits shares") {
  const Imported got = Read(R"(model_list:
  - {model_name: a, litellm_params: {model: gpt-4o, rpm: 6, max_parallel_requests: 2}, tpm: 1000}
  - {model_name: b, litellm_params: {model: gpt-4o, rpm: 0}}
  - {model_name: c, litellm_params: {model: gpt-4o}, model_info: {rpm: 9}}
  - {model_name: "groq/*", litellm_params: {model: "groq/*", rpm: 30}}
  - {model_name: d, litellm_params: {model: groq/llama}}
)");
  CHECK(Spec(got, "Capacity", "openai-gpt-4o") ==
        R"({"models":["openai/gpt-4o"],"requests_per_minute":6,"tokens_per_minute":1000,"concurrent_requests":2})");
  CHECK(Has(Spec(got, "Alias", "b"), "openai-2/gpt-4o"));
  CHECK(Spec(got, "Capacity", "openai-2-gpt-4o") == "none");
  CHECK(Has(Said(got, "model_list[1].litellm_params.rpm"), "at least 1"));
  CHECK(Spec(got, "Capacity", "openai-3-gpt-4o") == R"({"models":["openai-3/gpt-4o"],"requests_per_minute":9})");
  CHECK(Spec(got, "Capacity", "groq") == R"({"models":["groq/*"],"requests_per_minute":30})");
  CHECK(Has(Spec(got, "Alias", "d"), "groq-2/llama"));
}

TEST_CASE("what is not imported is said at its place, and no document holds a secret") {
  const Imported got = Read(kConfig);
  CHECK(Said(got, "model_list[0].litellm_params.tpm").find("becomes a Capacity") != std::string::npos);
  CHECK(Said(got, "model_list[3].litellm_params.api_base").find("LOCAL_URL is not set") != std::string::npos);
  CHECK(Said(got, "model_list[5].litellm_params.model").find("no provider type here is sagemaker") !=
        std::string::npos);
  CHECK(Has(Said(got, "router_settings.fallbacks[0].gpt-4o[1]"), "\"gone\" is not an imported model_name"));
  CHECK(Said(got, "router_settings.redis_host").find("without Redis") != std::string::npos);
  CHECK(Said(got, "general_settings.master_key") == "is a node setting: AURORA_MASTER_KEY");
  CHECK(got.secrets == Environment{{"IMPORTED_OPENAI_2_KEY", "sk-written-out"}});
  for (const policyfile::Document& document : got.documents) {
    CHECK(document.spec.dump().find("sk-") == std::string::npos);
  }
  CHECK(policyfile::Lines(kConfig).Of(0, "model_list[0].litellm_params.tpm") == 9);
  CHECK(policyfile::Lines(kConfig).Of(0, "router_settings.redis_host") == 28);
}

TEST_CASE("a key that is written out gets a variable that nothing else uses") {
  const auto partner = [](const std::string& address) {
    return "model_list:\n- {model_name: p, litellm_params: {model: openai/x, api_key: theirs, api_base: \"" + address +
           "\"}}\n";
  };
  const auto variable_of = [](const Imported& got) {
    REQUIRE(got.secrets.size() == 1);
    const std::string& name = got.secrets.begin()->first;
    CHECK(Spec(got, "Provider", "openai").find("\"env:" + name + "\"") != std::string::npos);
    return name;
  };
  const std::string file = partner("http://127.0.0.1:9/a");
  const std::string name = variable_of(Read(file));
  CHECK(name.starts_with("IMPORTED_OPENAI_"));
  CHECK(name.find("_API_KEY") == std::string::npos);  // a node would make a provider of it
  CHECK(variable_of(Read(file, {{name, "theirs"}})) == name);
  CHECK(variable_of(Read(file, {{name, "another"}})) != name);
  CHECK(variable_of(Read(partner("http://127.0.0.1:9/b"))) != name);
  CHECK(variable_of(Read(file + "- {model_name: q, litellm_params: {model: gpt-4o, api_key: os.environ/" + name +
                         "}}\n")) != name);
}

TEST_CASE("a note says when the vendor's key goes to another address") {
  const Imported got =
      Read("model_list: [{model_name: p, litellm_params: {model: openai/x, api_base: \"http://127.0.0.1:9/a\"}}]\n");
  CHECK(Said(got, "model_list[0].litellm_params").find("gets the key in OPENAI_API_KEY") != std::string::npos);
}

TEST_CASE("one account is one provider, and a server that wants no key gets none") {
  const Imported got = Read(
      "model_list:\n"
      "- {model_name: a, litellm_params: {model: openai/gpt-4o}}\n"
      "- {model_name: b, litellm_params: {model: openai/gpt-4o-mini, api_key: os.environ/OPENAI_API_KEY}}\n"
      "- model_name: c\n"
      "  litellm_params: {model: openai/llama, api_base: \"http://127.0.0.1:8000/v1\", api_key: EMPTY}\n");
  CHECK(Spec(got, "Alias", "b") == R"({"targets":[{"model":"openai/gpt-4o-mini"}]})");
  CHECK(Spec(got, "Provider", "openai").find(R"("models":["gpt-4o","gpt-4o-mini"])") != std::string::npos);
  CHECK(Spec(got, "Provider", "openai-2") ==
        R"({"type":"openai","base_url":"http://127.0.0.1:8000/v1","listed_models":[],"models":["llama"]})");
  CHECK(got.secrets.empty());
}

TEST_CASE("default parameters, base models and fallbacks by class are imported") {
  const Imported imported = Read(R"(model_list:
  - model_name: small
    litellm_params: {model: cerebras/gpt-oss-120b, reasoning_effort: low, max_tokens: 99, extra_body: {top_k: 4}}
  - model_name: large
    litellm_params: {model: azure/prod, api_base: "https://eu.openai.azure.com", api_key: os.environ/AZURE_EU}
    model_info: {base_model: azure/gpt-4o}
litellm_settings:
  context_window_fallbacks: [{small: [large]}]
)");
  const Json alias = Json::parse(Spec(imported, "Alias", "small"));
  CHECK(alias["targets"].dump() ==
        R"([{"model":"cerebras/gpt-oss-120b","reasoning_effort":"low","max_tokens":99,"extra_body":{"top_k":4}}])");
  REQUIRE(alias["context_window_fallbacks"].size() == 1);
  CHECK(Json::parse(Spec(imported, "Model", alias["context_window_fallbacks"][0]))["base_model"] == "gpt-4o");
}

TEST_CASE("a number in quotes is a number") {
  const Imported got = Read(
      "model_list: [{model_name: a, litellm_params: {model: gpt-4o, rpm: \"6\", weight: 3.0}}]\n"
      "router_settings: {num_retries: \"3\", timeout: \"30.5\"}\n");
  CHECK(Spec(got, "Alias", "a") == R"({"targets":[{"model":"openai/gpt-4o","weight":3,"timeout_ms":30500}]})");
  CHECK(Spec(got, "Provider", "openai").find(R"("resilience":{"max_retries":3},"timeouts":{"first_byte_ms":30500})") !=
        std::string::npos);
}

TEST_CASE("keys keep their secrets, models, limits and budgets") {
  const std::string hash(64, 'a');
  const Imported got = Read(R"({"keys":[{"token":")" + hash +
                            R"(","key_alias":"Team A/ci","models":["gpt-4o"],"rpm_limit":10,"max_budget":5,)"
                            R"("budget_duration":"7d","team_id":"a","blocked":null},"only-a-hash"],"total_count":2})");
  CHECK(Spec(got, "AuthKey", "Team-A-ci") == R"({"name":"Team A/ci","sha256":")" + hash +
                                                 R"(","user_path":"/a","allowed_models":["gpt-4o"],)"
                                                 R"("rate_limits":{"requests_per_minute":10},"enabled":true})");
  CHECK(Spec(got, "Budget", "key:Team-A-ci@week") == R"({"limit_usd":5})");
  CHECK(Said(got, "keys[1]").find("return_full_object=true") != std::string::npos);
}

// One key, named k, with these fields.
Imported Key(const std::string& fields) {
  return Read(R"({"keys":[{"token":")" + std::string(64, 'a') + R"(","key_alias":"k",)" + fields + "}]}");
}

TEST_CASE("a budget without a duration never resets, keeps its spend, and may be 0") {
  CHECK(Spec(Key(R"("max_budget":5,"spend":4.9)"), "Budget", "key:k@total") == R"({"limit_usd":5,"imported_usd":4.9})");
  CHECK(Spec(Key(R"("max_budget":5,"spend":1,"budget_duration":"1d","budget_reset_at":"2030-01-02T00:00:00")"),
             "Budget", "key:k@day") == R"({"limit_usd":5,"imported_usd":1,"imported_until":"2030-01-02T00:00:00Z"})");
  const std::string zero = GENERATE("0", "0.0", "\"0\"", "-1");
  CHECK(Spec(Key(R"("budget_duration":"1d","max_budget":)" + zero), "Budget", "key:k@day") == R"({"limit_usd":0})");
}

TEST_CASE("a key whose rate limit allows nothing is disabled, and that is said") {
  const std::string name = GENERATE("rpm_limit", "tpm_limit", "max_parallel_requests");
  const std::string zero = GENERATE("0", "0.0", "\"0\"", "-1");
  CAPTURE(name, zero);
  const Imported got = Key(R"("budget_duration":"1d",")" + name + "\":" + zero);
  CHECK(got.documents.size() == 1);
  CHECK(Spec(got, "AuthKey", "k").ends_with(R"(aaaa","enabled":false})"));
  CHECK(Has(Said(got, "keys[0]." + name), "the key is imported as disabled"));
}

TEST_CASE("a budget with an unusual duration gets the next longer period") {
  const auto [duration, period] = GENERATE(table<std::string, std::string>({{"30s", "hour"},
                                                                            {"6h", "day"},
                                                                            {"3d", "week"},
                                                                            {"2w", "month"},
                                                                            {"90d", "total"},
                                                                            {"2mo", "total"},
                                                                            {"?", "total"}}));
  const Imported got = Key(R"("max_budget":5,"budget_duration":")" + duration + "\"");
  CHECK(Spec(got, "Budget", "key:k@" + period) == R"({"limit_usd":5})");
  CHECK(Has(Said(got, "keys[0].max_budget"), "gets the period " + period));
}

TEST_CASE("a key with a restriction that cannot be carried over is disabled") {
  const std::string field = GENERATE(R"("max_budget":"much")", R"("rpm_limit":"many")", R"("expires":5)",
                                     R"("model_max_budget":{"a":1})", R"("budget_limits":[{"max_budget":1}])",
                                     R"("litellm_budget_table":{"max_budget":1})", R"("key_type":"read_only")");
  CAPTURE(field);
  CHECK(Spec(Key(field), "AuthKey", "k").ends_with(R"("enabled":false})"));
  CHECK(Spec(Key(R"("model_max_budget":{},"budget_limits":[],"max_budget":null)"), "AuthKey", "k")
            .ends_with(R"("enabled":true})"));
}

TEST_CASE("each field of a key that is set and not taken is said, and no other") {
  const Imported got =
      Key(R"("model_max_budget":{"a":1},"soft_budget":0,"spend":2.5,"user_id":"u","of_next_year":true,)"
          R"("metadata":{"model_rpm_limit":{"a":1},"tags":[]},"rpm_limit":"many","expires":5,"max_budget":"x")");
  for (const char* name : {"model_max_budget", "soft_budget", "spend", "user_id", "of_next_year",
                           "metadata.model_rpm_limit", "rpm_limit", "expires", "max_budget"}) {
    CAPTURE(name);
    CHECK(Said(got, std::string("keys[0].") + name).starts_with("is not imported"));
  }
  CHECK(got.notes.size() == 9);
  CHECK(Key(R"("model_max_budget":{},"soft_budget":null,"spend":0.0,"metadata":{},"allowed_routes":[],"user_id":"",)"
            R"("soft_budget_cooldown":false,"key_name":"sk-...abcd","created_at":"2026-01-01","blocked":false)")
            .notes.empty());
}

TEST_CASE("a key gets no models for those of its team, and the team's own limits are asked for") {
  const Imported got = Key(R"("models":["all-team-models"],"team_id":"t")");
  CHECK(Has(Spec(got, "AuthKey", "k"), R"("allowed_models":[])"));
  CHECK(Has(Said(got, "keys[0].models[0]"), "add the team's models"));
  CHECK(Has(Said(got, "keys[0].team_id"), "set them for that path"));
  CHECK(Has(Spec(Key(R"("models":"a")"), "AuthKey", "k"), R"("allowed_models":["a"])"));
  CHECK_FALSE(Has(Spec(Key(R"("models":["all-proxy-models"])"), "AuthKey", "k"), "allowed_models"));
}

TEST_CASE("further pages of keys are asked for") {
  CHECK(Has(Said(Read(R"({"keys":[],"total_pages":3})"), "total_pages"), "&page=3"));
  CHECK(Read(R"({"keys":[],"total_pages":1})").notes.empty());
}

TEST_CASE("a budget of 0 for the whole proxy is none") {
  const Imported got = Read("litellm_settings: {max_budget: 0, budget_duration: 30d}\n");
  CHECK(got.documents.empty());
  CHECK(Has(Said(got, "litellm_settings.max_budget"), "no budget"));
}

TEST_CASE("the fallbacks of * go to each model without fallbacks of its own") {
  const Imported got = Read(
      "model_list:\n"
      "- {model_name: a, litellm_params: {model: openai/a}}\n"
      "- {model_name: b, litellm_params: {model: openai/b}}\n"
      "- {model_name: c, litellm_params: {model: openai/c}}\n"
      "router_settings: {fallbacks: [{\"*\": [c, gone]}, {b: [a]}, {d: [a]}]}\n");
  CHECK(Spec(got, "Alias", "a") == R"({"targets":[{"model":"openai/a"},{"model":"openai/c","order":1}]})");
  CHECK(Spec(got, "Alias", "b") == R"({"targets":[{"model":"openai/b"},{"model":"openai/a","order":1}]})");
  CHECK(Spec(got, "Alias", "c") == R"({"targets":[{"model":"openai/c"}]})");
  CHECK(Said(got, "router_settings.fallbacks[2].d") == "is not imported: it is not an imported model_name");
  CHECK(Has(Said(got, "router_settings.fallbacks"), "not to a 400"));
  CHECK(got.notes.size() == 3);
}

TEST_CASE("a deployment whose credentials stand elsewhere is not sent to the public address") {
  const Imported got =
      Read("model_list:\n- {model_name: a, litellm_params: {model: openai/a, litellm_credential_name: inside}}\n", {});
  CHECK(got.documents.empty());
  CHECK(Has(Said(got, "model_list[0]"), "litellm_credential_name"));
}

TEST_CASE("an address from a variable that is not set never becomes the public one") {
  const std::string config =
      "model_list:\n"
      "- {model_name: a, litellm_params: {model: openai/a, api_base: os.environ/URL}}\n"
      "- {model_name: b, litellm_params: {model: os.environ/MODEL}}\n";
  for (const Environment& environment : {Environment{}, Environment{{"URL", ""}}}) {
    const Imported got = Read(config, environment);
    CHECK(Has(Spec(got, "Provider", "openai"), R"("base_url":"os.environ/URL")"));
    CHECK(Has(Said(got, "model_list[0].litellm_params.api_base"), "URL is not set here"));
    CHECK(Has(Said(got, "model_list[1].litellm_params.model"), "MODEL is not set here"));
    CHECK(got.documents.size() == 2);
  }
}

}  // namespace
}  // namespace aurora::litellm
