// The policy as a file over REST: what `export` answers, `apply` takes.
#include <nlohmann/json.hpp>

#include "tests/controlplane/admin/rest/fixture.h"

namespace aurora::admin {
namespace {

using testing::HttpAnswer;
using testing::Rest;
using Json = nlohmann::ordered_json;

HttpAnswer Apply(const Rest& rest, const std::string& file, const std::string& query = "") {
  return rest.Call("POST", "apply" + query, file, "Content-Type: application/yaml; charset=utf-8\r\n");
}

constexpr std::string_view kAliases =
    "kind: Alias\r\nname: fast\r\nspec:\r\n  targets:\r\n  - model: demo/a\r\n    weight: 2\r\n"
    "---\r\nkind: RateLimit\r\nname: path:/team\r\nspec:\r\n  requests_per_minute: 60\r\n";

TEST_CASE("a file is compared, applied and exported again as the same documents") {
  const Rest rest;
  const HttpAnswer compared = Apply(rest, std::string(kAliases), "?dry_run=true");
  INFO(compared.body);
  CHECK(compared.status == 200);
  CHECK(Json::parse(compared.body)["documents"][0]["result"] == "created");
  CHECK(rest.Call("GET", "aliases/fast").status == 404);

  CHECK(Apply(rest, std::string(kAliases)).status == 200);
  const HttpAnswer exported = rest.Call("GET", "export");
  CHECK(exported.status == 200);
  CHECK(exported.head.find("filename=\"aurora-policy.yaml\"") != std::string::npos);
  CHECK(exported.body.starts_with("kind: Alias\nname: fast\nspec:\n"));
  CHECK(exported.body.find("---\nkind: RateLimit\nname: \"path:/team\"\n") != std::string::npos);
  CHECK(rest.Call("GET", "export?kind=ratelimit").body.starts_with("kind: RateLimit\n"));
  const Json again = Json::parse(Apply(rest, exported.body).body);
  for (const Json& document : again["documents"]) {
    INFO(document.dump());
    CHECK(document["result"] == "unchanged");
  }

  std::string changed = exported.body;
  changed.replace(changed.find("weight: 2"), 9, "weight: 3");
  const Json change = Json::parse(Apply(rest, changed, "?dry_run=true").body)["documents"][0];
  CHECK(change["result"] == "changed");
  CHECK(change["changes"] == Json::parse(R"([{"field":"targets[0].weight","before":2,"after":3}])"));
}

TEST_CASE("what has only its defaults is exported so that applying it changes nothing") {
  const Rest rest;
  const std::string file = R"([{"kind":"Provider","name":"p","spec":{"type":"vllm","base_url":"http://h/v1"}},)"
                           R"({"kind":"Model","name":"p/m","spec":{}},)"
                           R"({"kind":"Alias","name":"a","spec":{"targets":[{"model":"p/m"}]}},)"
                           R"({"kind":"Alias","name":"b","spec":{"targets":[{"model":"p/m"}],"strategy":"weighted"}},)"
                           R"({"kind":"ModelOverride","name":"p/m","spec":{}},)"
                           R"({"kind":"Guardrail","name":"g","spec":{"type":"pii_redact","config":{}}},)"
                           R"({"kind":"Workflow","name":"/#/t","spec":{"guardrails":[{"ref":"g"}]}},)"
                           R"({"kind":"AuthKey","name":"k","spec":{}},)"
                           R"({"kind":"RateLimit","name":"path:/t","spec":{"requests_per_minute":1}},)"
                           R"({"kind":"Budget","name":"path:/t@day","spec":{"limit_usd":1}},)"
                           R"({"kind":"Pricing","name":"p/m","spec":{"input_per_mtok":1,"output_per_mtok":2}}])";
  const HttpAnswer made = Apply(rest, file);
  INFO(made.body);
  REQUIRE(made.status == 200);
  const std::string exported = rest.Call("GET", "export").body;
  for (const std::string& again : {file, exported}) {
    const Json answer = Json::parse(Apply(rest, again).body);
    REQUIRE(answer.contains("documents"));
    for (const Json& document : answer["documents"]) {
      INFO(document.dump() << exported);
      CHECK(document["result"] == "unchanged");
    }
  }
}

TEST_CASE("an export has every row, however many pages they fill") {
  const Rest rest;
  Json documents = Json::array();
  for (int i = 0; i < 450; ++i) {
    documents.push_back({{"kind", "Alias"},
                         {"name", "a" + std::to_string(i)},
                         {"spec", {{"targets", Json::array({{{"model", "demo/a"}, {"weight", 1}}})}}}});
  }
  REQUIRE(rest.Call("POST", "apply", Json{{"documents", documents}}.dump()).status == 200);
  const std::string body = rest.Call("GET", "export").body;
  size_t count = 0;
  for (size_t at = body.find("kind: Alias\n"); at != std::string::npos; at = body.find("kind: Alias\n", at + 1)) {
    ++count;
  }
  CHECK(count == 450);
}

TEST_CASE("a mistake in a file is told with its line, and nothing is applied") {
  const Rest rest;
  std::string wrong(kAliases);
  wrong.replace(wrong.find("requests_per_minute: 60"), 23, "requests_per_minute: x!");
  for (const char* query : {"", "?dry_run=true"}) {
    const HttpAnswer answer = Apply(rest, wrong, query);
    INFO(answer.body);
    CHECK(answer.status == 400);
    CHECK(answer.body.find("line 11: RateLimit path:/team: spec.requests_per_minute: ") != std::string::npos);
  }
  CHECK(rest.Call("GET", "aliases/fast").status == 404);
  CHECK(Apply(rest, "kind: [").body.find("line 1: not YAML") != std::string::npos);
  CHECK(Apply(rest, "kind: Alias\nname: Caf\xe9\nspec: {targets: [{model: a/b}]}\n").status == 400);
  CHECK(Apply(rest, std::string(kAliases), "?dry_run=yes").status == 400);
  CHECK(rest.Call("POST", "apply?dry_run=true", R"({"documents":[]})").status == 400);
  CHECK(rest.Call("GET", "export?kind=Aliass").body.find("want one of Provider, Model, ") != std::string::npos);
}

TEST_CASE("a configuration of LiteLLM becomes a file, and what is not taken is told with its line") {
  const Rest rest;
  const std::string config =
      "model_list:\n- model_name: chat\n  litellm_params:\n    model: openai/gpt-4o\n    api_key: sk-written\n"
      "    tpm: 5\n- model_name: other\n  litellm_params:\n    model: groq/x\n    api_key: os.environ/GROQ\n";
  const HttpAnswer answer = rest.Call("POST", "import/litellm", config, "Content-Type: application/yaml\r\n");
  CHECK(answer.status == 200);
  const Json body = Json::parse(answer.body);
  const auto file = body["file"].get<std::string>();
  INFO(file);
  CHECK(file.find("api_key: sk-written\n") != std::string::npos);
  CHECK(file.find("api_key: \"env:GROQ\"\n") != std::string::npos);
  CHECK(body["notes"][1]["line"] == 6);
  CHECK(body["notes"][1]["field"] == "model_list[0].litellm_params.tpm");
  CHECK(rest.Call("POST", "import/litellm", "[1, 2]").status == 400);
}

TEST_CASE("only the path that takes files takes YAML") {
  const Rest rest;
  const std::string yaml = "Content-Type: application/yaml\r\n";
  CHECK(rest.Call("PUT", "aliases/fast", "targets: []", yaml).status == 415);
  const HttpAnswer text = rest.Call("POST", "apply", "kind: Alias", "Content-Type: text/plain\r\n");
  CHECK(text.status == 415);
  CHECK(text.body.find("application/yaml") != std::string::npos);
}

TEST_CASE("a provider's keys are sealed anew by its name") {
  const Rest rest;
  REQUIRE(rest.Call("PUT", "providers/p", R"({"type":"vllm","base_url":"http://h/v1"})").status == 201);
  CHECK(rest.Call("POST", "providers/p/reseal").status == 200);
  CHECK(rest.Call("POST", "providers/q/reseal").status == 404);
}

}  // namespace
}  // namespace aurora::admin
