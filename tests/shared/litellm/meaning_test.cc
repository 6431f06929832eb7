// Imported documents behave as the configuration did in LiteLLM.
#include <algorithm>
#include <set>

#include "shared/litellm/services.h"
#include "tests/shared/litellm/support.h"

namespace aurora::litellm {
namespace {

// A model_list with one deployment for each pair of a model_name and its litellm_params.
std::string ModelList(const std::vector<std::pair<std::string, std::string>>& deployments) {
  std::string out = "model_list:\n";
  for (const auto& [name, params] : deployments) {
    out.append("- {model_name: \"").append(name).append("\", litellm_params: {").append(params).append("}}\n");
  }
  return out;
}

Json SpecJson(const Imported& imported, const std::string& kind, const std::string& name) {
  Json spec = Json::parse(Spec(imported, kind, name), nullptr, false);
  REQUIRE(spec.is_object());
  return spec;
}

// "weight/order" of each target.
std::string Shares(const std::vector<std::string>& params) {
  std::vector<std::pair<std::string, std::string>> deployments;
  for (const std::string& one : params) {
    deployments.emplace_back("a", "model: openai/m" + std::to_string(deployments.size()) + ", " + one);
  }
  const Json alias = SpecJson(Read(ModelList(deployments)), "Alias", "a");
  std::string out;
  for (const Json& target : alias["targets"]) {
    out += std::to_string(target.value("weight", 1)) + "/" + std::to_string(target.value("order", 0)) + " ";
  }
  return out;
}

TEST_CASE("an inference profile of any area belongs to Bedrock") {
  for (const std::string area : {"us.", "us-gov.", "eu.", "apac.", "au.", "jp.", "global."}) {
    CHECK(GuessService(area + "anthropic.claude-sonnet-4-6").prefix == "bedrock");
  }
  CHECK(GuessService("gpt-4.1").prefix == "openai");
}

TEST_CASE("each end user gets the budget below the path of every key, and keys name them as LiteLLM's did") {
  const Imported got = Read(
      "litellm_settings: {max_end_user_budget: 2.5}\n"
      "general_settings: {user_header_mappings: [{header_name: X-OpenWebUI-User-Email, "
      "litellm_user_role: customer}, {header_name: X-Id, litellm_user_role: internal_user}]}\n"
      "keys: [{key_alias: a, team_alias: search, token: " +
      std::string(64, 'a') +
      "},\n"
      "       {key_alias: b, token: " +
      std::string(64, 'b') + "}]\n");
  for (const auto& [key, path] : {std::pair<std::string, std::string>("a", "/search"), {"b", "/end-users"}}) {
    const Json spec = SpecJson(got, "AuthKey", key);
    CHECK((spec["user_path"] == path && spec["person_from_body"] == true));
    CHECK(spec["person_header"] == "x-openwebui-user-email");
    CHECK(Spec(got, "Budget", "path:" + path + "/*@month") == R"({"limit_usd":2.5})");
  }
  CHECK(Has(Said(got, "general_settings.user_header_mappings[1]"), "is not imported"));
  CHECK(Has(Said(Read("litellm_settings: {max_end_user_budget_id: gold}"), "litellm_settings.max_end_user_budget_id"),
            "/TEAM/*"));
}

TEST_CASE("weights keep their ratio, and a deployment without a share serves only as a fallback") {
  CHECK(Shares({"weight: 0.9", "weight: 0.1", "weight: 0"}) == "9/0 1/0 1/1 ");
  CHECK(Shares({"weight: 2.5", "weight: 1", "rpm: 500"}) == "25/0 10/0 1/1 ");
  CHECK(Shares({"tpm: 4000000", "tpm: 2000000"}) == "1000000/0 500000/0 ");
  CHECK(Shares({"weight: 0", "weight: 0"}) == "1/0 1/0 ");
  CHECK(Shares({"order: 5000", "weight: 3", "order: 2, weight: 7"}) == "7/0 1/1 3/2 ");
}

TEST_CASE("no deployment gets the timeout, retries or price of another one") {
  const Imported got =
      Read(ModelList({{"quick", "model: openai/a, timeout: 1"},
                      {"slow", "model: openai/b, timeout: 900"},
                      {"once", "model: openai/c, num_retries: 0"},
                      {"dear", "model: openai/a, input_cost_per_token: 3e-6, output_cost_per_token: 0"},
                      {"stream", "model: openai/d, stream_timeout: 2"}}));
  CHECK(Spec(got, "Alias", "quick") == R"({"targets":[{"model":"openai/a","timeout_ms":1000}]})");
  CHECK(Spec(got, "Alias", "slow") == R"({"targets":[{"model":"openai/b","timeout_ms":900000}]})");
  CHECK(SpecJson(got, "Provider", "openai")["timeouts"]["first_byte_ms"] == 900000);
  CHECK_FALSE(SpecJson(got, "Provider", "openai").contains("resilience"));
  CHECK(SpecJson(got, "Provider", "openai-2")["resilience"]["max_retries"] == -1);
  CHECK(Spec(got, "Pricing", "openai/a") == "none");
  CHECK(Spec(got, "Pricing", "openai-3/a") == R"({"input_per_mtok":3.0,"output_per_mtok":0.0})");
  CHECK(Spec(got, "Alias", "stream") == R"({"targets":[{"model":"openai/d","first_token_timeout_ms":2000}]})");
}

TEST_CASE("the router's stream_timeout applies to deployments without their own") {
  const Imported got = Read(ModelList({{"a", "model: openai/a"}}) + "router_settings: {stream_timeout: 5}");
  CHECK(SpecJson(got, "Alias", "a")["targets"][0]["first_token_timeout_ms"] == 5000);
}

TEST_CASE("headers and roles go only to the provider of their deployment") {
  const Imported got = Read(ModelList({{"a", "model: openai/a, extra_headers: {X-Team: os.environ/T, Host: h}"},
                                       {"b", "model: openai/b"},
                                       {"c",
                                        "model: bedrock/c, aws_role_name: 'arn:aws:iam::1:role/r', "
                                        "aws_external_id: e1"}}));
  CHECK(SpecJson(got, "Provider", "openai")["headers"].dump() == R"([{"name":"x-team","value":"env:T"}])");
  CHECK_FALSE(SpecJson(got, "Provider", "openai-2").contains("headers"));
  CHECK(SpecJson(got, "Provider", "bedrock")["role_arn"] == "arn:aws:iam::1:role/r");
  CHECK(SpecJson(got, "Provider", "bedrock")["external_id"] == "e1");
}

TEST_CASE("the model * stands for every service that has a key") {
  const Imported got = Read(ModelList({{"*", "model: '*'"}}), {{"ANTHROPIC_API_KEY", "a"}, {"GROQ_API_KEY", "g"}});
  CHECK(got.documents.size() == 2);
  CHECK(Has(Spec(got, "Provider", "anthropic"), "env:ANTHROPIC_API_KEY"));
  CHECK(Has(Said(got, "model_list[0].litellm_params.model"), "(anthropic, groq)"));
  CHECK(Has(Said(Read(ModelList({{"*", "model: '*'"}})), "model_list[0].litellm_params.model"), "only openai"));
}

TEST_CASE("drop_params and access groups are changes, and debug is no protection") {
  const Imported got = Read(R"(
model_list: [{model_name: a, litellm_params: {model: gpt-4o}, model_info: {access_groups: [beta]}}]
litellm_settings: {drop_params: true, debug: true})");
  REQUIRE(got.notes.size() == 3);
  CHECK(got.notes[0].text.ends_with("allowed_models: a"));
  CHECK(got.notes[1].severity == Severity::kChanged);
  CHECK(got.notes[2].severity == Severity::kInfo);
}

TEST_CASE("MCP servers keep their credentials out of documents, and their tools go to the keys that had them") {
  const Imported got = Read(R"(
mcp_servers:
  wiki: {url: "https://w/mcp", auth_type: api_key, auth_value: os.environ/W,
         access_groups: [dev], allowed_tools: [read]}
  open: {url: "https://o/mcp?key=hidden", allow_all_keys: true}
  risky: {url: "https://r/mcp", allow_all_keys: true, disallowed_tools: [drop]}
  vendor: {url: "https://v/mcp", auth_type: oauth2, scopes: [a, b]}
  local: {transport: stdio, command: npx}
keys:
- key_alias: k
  object_permission: {mcp_access_groups: [dev], mcp_servers: [risky]}
  token: )" + std::string(64, 'a'));
  CHECK(Spec(got, "McpServer", "wiki") == R"({"url":"https://w/mcp","secret":"env:W","header":"X-API-Key"})");
  CHECK(Has(Spec(got, "McpServer", "open"), R"(_QUERY","grants":[{"user_path":"/","tools":["*"]}])"));
  CHECK_FALSE(Has(Spec(got, "McpServer", "open"), "hidden"));
  CHECK(Spec(got, "McpServer", "risky") == R"({"url":"https://r/mcp"})");
  CHECK(Spec(got, "McpServer", "vendor") == R"({"url":"https://v/mcp","as_person":"relay","oauth_scope":"a b"})");
  CHECK(Has(Said(got, "mcp_servers.local"), "Streamable HTTP"));
  CHECK(SpecJson(got, "AuthKey", "k")["tools"].dump() == R"(["wiki/read"])");
}

TEST_CASE("a mocked or blocked deployment does not become a paid one") {
  const std::string param = GENERATE("mock_response: pong", "mock_timeout: true", "mock_tool_calls: [x]");
  const Imported got = Read(ModelList({{"a", "model: openai/gpt-4o, " + param}}) +
                            "- {model_name: b, litellm_params: {model: gpt-4o}, model_info: {blocked: True}}\n");
  CHECK(got.documents.empty());
  CHECK(Has(Said(got, "model_list[0]"), "LiteLLM calls no provider"));
  CHECK(Has(Said(got, "model_list[1]"), "blocked"));
}

TEST_CASE("an api_base leads to the same URL, or a note names the difference") {
  struct Case {
    std::string model, type, path, base_path;
    bool noted;
  };
  const Case c = GENERATE(
      Case{"anthropic/m", "anthropic", "/x/v1/messages/", "/x", false},
      Case{"anthropic/m", "anthropic", "/x/v1", "/x/v1/v1", true},
      Case{"groq/m", "groq", "/v1/chat/completions", "/v1", false}, Case{"mistral/m", "mistral", "/x", "/x/v1", false},
      Case{"openai/m", "openai", "", "", true}, Case{"openai/m", "openai", "/v1?key=s3cret", "/v1", true},
      Case{"gemini/m", "gemini", "/v1beta", "/v1beta", false},
      Case{"gemini/m", "gemini", "/v1/publishers/google", "/v1/publishers/google", false},
      Case{"gemini/m", "gemini", "/v1", "/v1beta", true},
      Case{"gemini/m", "gemini", "/v1beta/models/m", "/v1beta", false},
      Case{"cohere/m", "cohere", "/v2/chat", "", false}, Case{"azure/m", "azure", "/openai/deployments/d", "", false});
  CAPTURE(c.model, c.path);
  const Imported got =
      Read(ModelList({{"a", "api_key: os.environ/K, model: " + c.model + ", api_base: \"http://h" + c.path + "\""}}));
  CHECK(SpecJson(got, "Provider", c.type)["base_url"] == "http://h" + c.base_path);
  CHECK((Said(got, "model_list[0].litellm_params.api_base") != "nothing") == c.noted);
}

TEST_CASE("an address with a password is in no document and no note") {
  const Imported got = Read(ModelList({{"a", "model: openai/m, api_base: \"http://me:s3cret@h/v1\""}}));
  CHECK(got.documents.empty());
  REQUIRE(got.notes.size() == 1);
  CHECK_FALSE(Has(got.notes[0].text, "s3cret"));
}

TEST_CASE("a server gets a vendor's key only if LiteLLM sends it too") {
  const std::string prefix = GENERATE("hosted_vllm", "ollama", "lm_studio", "unknown_service");
  const Imported got = Read(ModelList({{"a", "api_base: \"http://h/v1\", model: " + prefix + "/m"}}));
  CHECK_FALSE(got.documents.at(0).spec.contains("credentials"));
}

TEST_CASE("addresses and keys come from where LiteLLM takes them") {
  const Imported got = Read(ModelList({{"a", "model: openai/a"},
                                       {"b", "model: groq/b, litellm_credential_name: c"},
                                       {"c", "model: xai/c, api_key: os.environ/IN_FILE"}}) +
                                "credential_list: [{credential_name: c, credential_values: "
                                "{api_base: \"http://inside/v1\", api_key: os.environ/C}}]\n"
                                "environment_variables: {IN_FILE: s3cret}\n",
                            {{"OPENAI_API_BASE", "http://private/v1"}});
  CHECK(SpecJson(got, "Provider", "openai")["base_url"] == "http://private/v1");
  CHECK(Has(Spec(got, "Provider", "groq"), R"("http://inside/v1","credentials":[{"id":"key-1","api_key":"env:C"}])"));
  CHECK(got.secrets == Environment{{"IMPORTED_XAI_KEY", "s3cret"}});
}

TEST_CASE("sampling parameters get the names of the provider's protocol") {
  const Imported got =
      Read(ModelList({{"a", "model: openai/a, temperature: 0, seed: 1, extra_body: {think: False, seed: {a: 1}}"},
                      {"b", "model: gemini/b, top_p: 0.5, stop: END"},
                      {"c", "model: anthropic/c, seed: 1"}}));
  CHECK(SpecJson(got, "Alias", "a")["targets"][0]["extra_body"].dump() ==
        R"({"temperature":0,"think":false,"seed":{"a":1}})");
  CHECK(Has(Said(got, "model_list[0].litellm_params.seed"), "is replaced"));
  CHECK(SpecJson(got, "Alias", "b")["targets"][0]["extra_body"].dump() ==
        R"({"generationConfig":{"topP":0.5,"stopSequences":["END"]}})");
  CHECK(Said(got, "model_list[2].litellm_params.seed").starts_with("is not imported"));
}

TEST_CASE("a model_name that is also its target's name keeps its fallbacks, and theirs") {
  const Imported got =
      Read(ModelList({{"openai/a", "model: openai/a"}, {"b", "model: groq/b"}, {"c", "model: xai/c"}}) +
           "litellm_settings: {fallbacks: [{openai/a: [b]}, {b: [c]}], num_retries: 0}");
  CHECK(Spec(got, "Alias", "openai/a") ==
        R"({"targets":[{"model":"openai-2/a"},{"model":"groq/b","order":1},{"model":"xai/c","order":2}]})");
  CHECK(SpecJson(got, "Provider", "openai-2")["resilience"]["max_retries"] == 2);
  CHECK(Spec(Read(ModelList({{"openai/a", "model: openai/a"}})), "Alias", "openai/a") == "none");
}

std::string KeyEntry(char digit, const std::string& fields) {
  return R"({"token":")" + std::string(64, digit) + "\"," + fields + "}";
}

TEST_CASE("teams and keys with different names stay apart") {
  const std::vector<std::string> names = {"研究", "営業", "a/b", "a-b", "a%2Fb", "..", "x@y", "研究"};
  std::string keys;
  for (size_t i = 0; i < names.size(); ++i) {
    keys += (i == 0 ? "" : ",") +
            KeyEntry(static_cast<char>('0' + i), R"("team_id":")" + std::to_string(i) + R"(","team_alias":")" +
                                                     names[i] + R"(","key_alias":")" + names[i] + "\"");
  }
  const Imported got = Read(R"({"keys":[)" + keys + "]}");
  std::set<std::string> ids;
  std::set<std::string> paths;
  for (const policyfile::Document& key : got.documents) {
    ids.insert(key.name);
    paths.insert(key.spec["user_path"].get<std::string>());
  }
  CHECK(ids.size() == names.size());
  CHECK(paths.size() == names.size());
  CHECK(got.documents[0].spec["user_path"] == "/研究");
  CHECK(got.documents[2].spec["user_path"] == "/a%2Fb");
}

TEST_CASE("a team's limits, budget, models and block apply to its keys") {
  const std::string teams =
      R"([{"team_id":"1","team_alias":"search","models":["cheap","gpt-*"],"rpm_limit":9,"max_budget":2.5,)"
      R"("budget_duration":"30d","keys":[)" +
      KeyEntry('a', R"("key_alias":"all","models":["all-team-models"])") + "]},\n" +
      R"({"team_id":"2","blocked":true,"of_next_year":1}])";
  const std::string keys = R"({"keys":[)" +
                           KeyEntry('b', R"("key_alias":"some","team_id":"1","models":["gpt-4","o3"])") + "," +
                           KeyEntry('c', R"("key_alias":"off","team_id":"2")") + "]}";
  const std::string config =
      "model_list: [{model_name: mini, litellm_params: {model: gpt-4o-mini}, model_info: {access_groups: [cheap]}}]";
  const auto got = Import({{"k", keys}, {"t", teams}, {"c", config}}, {}, nullptr);
  REQUIRE(got.ok());
  CHECK(Spec(*got, "RateLimit", "path:/search") == R"({"requests_per_minute":9})");
  CHECK(Spec(*got, "Budget", "path:/search@month") == R"({"limit_usd":2.5})");
  CHECK(Has(Spec(*got, "AuthKey", "all"), R"("user_path":"/search","allowed_models":["gpt-*","mini"])"));
  CHECK(Has(Spec(*got, "AuthKey", "some"), R"("user_path":"/search","allowed_models":["gpt-4"])"));
  CHECK(SpecJson(*got, "AuthKey", "off")["enabled"] == false);
  const auto unknown = std::ranges::find(got->notes, "teams[1].of_next_year", &Note::field);
  REQUIRE(unknown != got->notes.end());
  CHECK(unknown->line == 2);
}

TEST_CASE("guardrails that Aurora can run are imported, and the others are lost protections") {
  const Imported got = Read(R"(guardrails:
- guardrail_name: words
  litellm_params:
    guardrail: litellm_content_filter
    mode: [pre_call, post_call]
    default_on: true
    blocked_words: [{keyword: a.b, action: BLOCK}]
    patterns: [{pattern_type: regex, pattern: 'x(?=y)', action: BLOCK}]
- guardrail_name: pii
  litellm_params: {guardrail: presidio, mode: pre_call, pii_entities_config: {EMAIL_ADDRESS: MASK, PERSON: MASK}}
- {guardrail_name: other, litellm_params: {guardrail: lakera, mode: pre_call}}
litellm_settings: {callbacks: [prometheus, my.handler], max_end_user_budget: 5}
)");
  CHECK(Spec(got, "Guardrail", "words") == R"({"type":"regex_block","order":0,"config":{"patterns":["a\\.b"],)"
                                           R"("case_insensitive":true},"direction":"both"})");
  CHECK(Has(Spec(got, "Guardrail", "pii"),
            R"({"entities":["email"],"restore":false},"direction":"input","enabled":false)"));
  std::set<std::string> lost;
  for (const Note& note : got.notes) {
    if (note.severity == Severity::kProtection) {
      lost.insert(note.field);
    }
  }
  CHECK(lost == std::set<std::string>{"guardrails[0].litellm_params.patterns[0]", "guardrails[1]",
                                      "guardrails[1].litellm_params.pii_entities_config.PERSON", "guardrails[2]",
                                      "litellm_settings.callbacks[1]", "litellm_settings.max_end_user_budget"});
}

TEST_CASE("Presidio, moderation, Bedrock and secret detection become guardrails of their own types") {
  const Imported got = Read(R"(model_list:
- {model_name: m, litellm_params: {model: bedrock/amazon.nova-pro-v1:0, aws_region_name: eu-west-1}}
guardrails:
- guardrail_name: pii
  litellm_params: {guardrail: presidio, mode: pre_call, presidio_analyzer_api_base: "analyzer:3000",
                   pii_entities_config: {PERSON: MASK, US_SSN: BLOCK}}
- {guardrail_name: secrets, litellm_params: {guardrail: hide-secrets, mode: pre_call}}
- {guardrail_name: harm, litellm_params: {guardrail: openai_moderation, mode: post_call, api_key: sk-literal-key}}
- guardrail_name: aws
  litellm_params: {guardrail: bedrock, mode: pre_call, guardrailIdentifier: abc, guardrailVersion: 2,
                   aws_region_name: eu-west-1}
- {guardrail_name: far, litellm_params: {guardrail: bedrock, mode: pre_call, aws_region_name: us-east-1}}
)");
  CHECK(Has(Spec(got, "Guardrail", "pii"), R"(["US_SSN"]},"direction":"both","enabled":false,"action":"block")"));
  CHECK(Has(Spec(got, "Guardrail", "pii-2"), R"(["PERSON"]},"direction":"both","enabled":false,"action":"redact")"));
  CHECK(Has(Spec(got, "Guardrail", "pii"), R"("url":"http://analyzer:3000")"));
  CHECK(Has(Spec(got, "Guardrail", "secrets"), R"({"entities":["secret"]})"));
  CHECK(Has(Spec(got, "Guardrail", "harm"), "/omni-moderation-latest"));
  CHECK(Has(Spec(got, "Guardrail", "aws"), R"("provider":"bedrock","guardrail_id":"abc","guardrail_version":"2")"));
  for (const auto& document : got.documents) {
    CHECK(document.name != "far");
    CHECK_FALSE(Has(document.spec.dump(), "sk-literal-key"));
  }
}

TEST_CASE("a member's rules bind the member's keys, and the rest of a membership is a lost protection") {
  const Imported got = Read(R"(teams:
- team_id: t
  members_with_roles: [{user_id: ann, role: user, cap: 1}]
  team_memberships:
  - user_id: ann
    team_id: t
    budget_id: b
    spend: 0
    litellm_budget_table: {budget_id: b, max_budget: 5, budget_duration: 31d, rpm_limit: 2, allowed_models: [m], odd: 1}
  - {user_id: bob, litellm_budget_table: {max_budget: 0}}
  - {user_id: cy, budget_id: elsewhere}
  - {user_id: di, litellm_budget_table: {max_budget: 5, budget_duration: 90d}}
  - {litellm_budget_table: {max_budget: 5, budget_duration: 1d}}
  keys:
  - {token: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa, key_alias: a, user_id: ann}
  - {token: bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb, key_alias: b, user_id: bob}
  - {token: cccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccc, key_alias: c, user_id: cy}
)");
  CHECK(Spec(got, "Budget", "path:/t/ann@month") == R"({"limit_usd":5,"imported_usd":0})");
  CHECK(Spec(got, "Budget", "path:/t/bob@total") == R"({"limit_usd":0})");
  CHECK(Spec(got, "Budget", "path:/t/di@total") == R"({"limit_usd":5})");
  CHECK(Spec(got, "RateLimit", "path:/t/ann") == R"({"requests_per_minute":2})");
  CHECK(Has(Spec(got, "AuthKey", "a"), R"("user_path":"/t/ann","allowed_models":["m"],"enabled":true)"));
  CHECK(Has(Spec(got, "AuthKey", "b"), R"("user_path":"/t/bob","enabled":true)"));
  CHECK(Has(Spec(got, "AuthKey", "c"), R"("user_path":"/t","enabled":true)"));
  CHECK(Has(Said(got, "teams[0].team_memberships[0].litellm_budget_table.budget_duration"), "calendar month"));
  for (const std::string field : {"members_with_roles[0].cap", "team_memberships[0].litellm_budget_table.odd",
                                  "team_memberships[2].budget_id", "team_memberships[4]", "keys[0].user_id"}) {
    CAPTURE(field);
    const auto note = std::ranges::find(got.notes, "teams[0]." + field, &Note::field);
    CHECK((note != got.notes.end() && note->severity == Severity::kProtection));
  }
}

}  // namespace
}  // namespace aurora::litellm
