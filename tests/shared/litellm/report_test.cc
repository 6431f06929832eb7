// Every key of the input is imported or named, in a summary that puts lost protections first.
#include <algorithm>
#include <set>

#include "shared/base/status.h"
#include "shared/litellm/summary.h"
#include "tests/shared/litellm/support.h"

namespace aurora::litellm {
namespace {

// Every value in it is imported.
constexpr const char* kComplete = R"(model_list:
- model_name: a
  litellm_params: {model: azure/a, api_base: "http://h", api_version: x, api_key: os.environ/K, timeout: 5, weight: 2,
                   num_retries: 3, max_completion_tokens: 9, reasoning_effort: low}
  model_info: {base_model: gpt-4o, max_input_tokens: 7, input_cost_per_token: 1e-6, output_cost_per_token: 2e-6}
- {model_name: b, litellm_params: {model: groq/b, litellm_credential_name: c}}
credential_list: [{credential_name: c, credential_values: {api_key: os.environ/C}}]
router_settings: {routing_strategy: cost-based-routing, cooldown_time: 3, model_group_alias: {x: {model: a}}}
litellm_settings: {max_budget: 5, budget_duration: 1d, allowed_fails: 2}
general_settings: {global_max_parallel_requests: 4}
guardrails:
- guardrail_name: g
  litellm_params: {guardrail: litellm_content_filter, mode: pre_call, default_on: true,
                   blocked_words: [{keyword: k, action: BLOCK}]}
teams: [{team_id: t, team_alias: T, rpm_limit: 1}]
keys:
- {token: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa, key_alias: k, team_id: t, models: [a],
   tpm_limit: 3, max_budget: 1, budget_duration: 7d, expires: "2030-01-01T00:00:00Z", blocked: true}
)";

// Calls `visit` with each value below `value`, and its field.
template <class Visit>
void ForEachValue(Json& value, const std::string& field, Visit visit) {
  visit(value, field);
  if (value.is_structured()) {
    for (auto& [name, child] : value.items()) {
      const std::string step = value.is_array() ? "[" + name + "]" : field.empty() ? name : "." + name;
      ForEachValue(child, field + step, visit);
    }
  }
}

TEST_CASE("an unknown key is a lost protection wherever it is") {
  Json config = policyfile::ParseValues(kComplete)->at(0);
  REQUIRE(Summary(FromLiteLlm(config, {}), false) == "Documents: 13. Lost protections: 0. Changes of behaviour: 0.\n");
  std::multiset<std::string> planted;
  ForEachValue(config, "", [&planted](Json& value, const std::string& field) {
    if (value.is_object()) {
      value["of_next_year"] = false;
      planted.insert(field.empty() ? "of_next_year" : field + ".of_next_year");
    }
  });
  std::multiset<std::string> named;
  for (const Note& note : FromLiteLlm(config, {}).notes) {
    named.insert(note.field);
    CAPTURE(note.field);
    CHECK((note.severity == Severity::kProtection || Has(note.field, "model_group_alias.of_next_year")));
  }
  CHECK(named == planted);
}

TEST_CASE("a value of an unexpected type is named, or what contains it") {
  Json config = policyfile::ParseValues(kComplete)->at(0);
  ForEachValue(config, "", [&config](Json& value, const std::string& field) {
    if (value.is_primitive()) {
      const Json before = std::exchange(value, Json::object({{"odd", 1}}));
      const std::vector<Note> notes = FromLiteLlm(config, {}).notes;
      CAPTURE(field);
      CHECK(std::any_of(notes.begin(), notes.end(), [&field](const Note& n) { return field.starts_with(n.field); }));
      value = before;
    }
  });
}

TEST_CASE("the summary begins with lost protections and folds repeated notes") {
  std::string config = "general_settings: {database_url: x, master_key: y}\nmodel_list:\n";
  for (int i = 0; i < 8; ++i) {
    config += "- {model_name: m" + std::to_string(i) + ", litellm_params: {model: gpt-4o, max_budget: 1}}\n";
  }
  const auto got = Import({{"c.yaml", config}}, {}, nullptr);
  REQUIRE(got.ok());
  CHECK(Summary(*got, true) ==
        "Lost protections:\n"
        "  c.yaml line 3: model_list[0].litellm_params.max_budget: is not imported: set it as a number on a key or a "
        "user path, with aurora-ctl budgets set or rate-limits set (also line 4, line 5, line 6, line 7, line 8 and 2 "
        "more)\n"
        "Changed behaviour:\n"
        "  c.yaml line 1: general_settings.master_key: is a node setting: AURORA_MASTER_KEY\n"
        "For information:\n"
        "  c.yaml line 1: general_settings.database_url: is not needed: each node keeps its own SQLite\n"
        "Documents: 9. Lost protections: 1. Changes of behaviour: 1.\n");
  CHECK(Has(Summary(*got, false), "line 10: model_list[7].litellm_params.max_budget"));
}

TEST_CASE("included files extend lists and replace sections, each once") {
  const std::map<std::string, std::string> files = {
      {"main",
       "include: [more]\nlitellm_settings: {max_budget: 1, budget_duration: 1d}\n"
       "model_list: [{model_name: a, litellm_params: {model: openai/a}}]\n"},
      {"more",
       "include: [main, more]\nlitellm_settings: {odd: 1}\n"
       "model_list: [{model_name: a, litellm_params: {model: openai/b}}]\n"}};
  const IncludeReader read = [&files](const std::string& name, const std::string&) -> absl::StatusOr<File> {
    if (!files.contains(name)) {
      return NotFound(name + ": no such file");
    }
    return File{name, files.at(name)};
  };
  const auto got = Import({{"main", files.at("main")}}, {}, read);
  REQUIRE(got.ok());
  CHECK(Spec(*got, "Alias", "a") == R"({"targets":[{"model":"openai/a"},{"model":"openai/b"}]})");
  CHECK(Has(Summary(*got, true), "Lost protections:\n  main line 2: litellm_settings: is ignored"));
  CHECK(Has(Summary(*got, true), "more line 2: litellm_settings.odd: is not imported"));
  CHECK(Import({{"x", "include: [gone]"}}, {}, read).status().message() == "x: include: gone: no such file");
  CHECK(Has(Said(*Import({{"x", "include: [more]"}}, {}, nullptr), "include[0]"), "is not read"));
}

}  // namespace
}  // namespace aurora::litellm
