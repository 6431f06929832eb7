// Which entities are affected when another one is deleted.
#include "shared/policyfile/dependents.h"

#include "aurora/v1/admin.pb.h"
#include "shared/policyfile/documents.h"
#include "tests/support/test.h"

namespace aurora::policyfile {
namespace {

constexpr const char* kEntities = R"(
Provider: [{name: a, models: [only, both]}, {name: ab, models: [both]}, {name: idle}]
Model: [{provider: a, id: own}]
Alias:
- {name: direct, targets: [{model: ab/both}, {model: a/own}]}
- {name: bare, targets: [{model: both}], context_window_fallbacks: [only]}
- {name: shared, targets: [{model: both}]}
Guardrail: [{name: judge, config: {model: shared}}]
Workflow:
- {scope: "a/own#/team", provider: a, active: true, guardrails: [{ref: judge}]}
- {scope: /, active: false, guardrails: [{ref: judge}]}
ModelOverride: [{selector: ab/}]
AuthKey:
- {name: app, allowed_models: [shared], allowed_providers: [a]}
- {name: revoked, allowed_providers: [a], deactivated_at: "2026-01-01T00:00:00Z"}
Team: [{path: /eng, allowed_providers: [ab]}]
ModelBudget: []
Pricing: [{selector: own}]
Capacity: [{name: quota, models: [ab/both]}]
)";

std::string WarningFor(const std::string& kind, const std::string& name) {
  const nlohmann::ordered_json all = ParseValues(kEntities)->front();
  Dependents dependents(kind, name);
  for (const std::string_view other : dependents.KindsToRead()) {
    for (const auto& entity : all.at(std::string(other))) {
      dependents.Add(other, entity);
    }
  }
  return dependents.Warning();
}

TEST_CASE("the dependents of an entity are those in effect that name it") {
  CHECK(WarningFor("Provider", "a") ==
        "Provider a is used by Model a/own (provider), Alias direct (targets.model), Alias bare "
        "(context_window_fallbacks), Workflow a/own#/team (provider), AuthKey app (allowed_providers), Pricing own "
        "(selector)");
  CHECK(WarningFor("Provider", "ab") ==
        "Provider ab is used by Alias direct (targets.model), ModelOverride ab/ (selector), Team /eng "
        "(allowed_providers), "
        "Capacity quota (models)");
  CHECK(WarningFor("Model", "a/own") ==
        "Model a/own is used by Alias direct (targets.model), Workflow a/own#/team (scope), Pricing own (selector)");
  CHECK(WarningFor("Alias", "shared") ==
        "Alias shared is used by Guardrail judge (config.model), AuthKey app (allowed_models)");
  CHECK(WarningFor("Guardrail", "judge")
            .starts_with("Guardrail judge is used by Workflow a/own#/team (guardrails.ref);"));
}

TEST_CASE("an entity that is unused, missing or of another kind has no dependents") {
  CHECK(WarningFor("Provider", "idle").empty());
  CHECK(WarningFor("Model", "ab/both").empty());
  CHECK(Dependents("Budget", "path:/@day").KindsToRead().empty());
}

TEST_CASE("a key is worth reading only if one of its rules may name the entity") {
  Dependents dependents("Provider", "a");
  dependents.Add("Provider", ParseValues(kEntities)->front().at("Provider").front());

  v1::AuthKey key;
  key.add_denied_models("ab/both");
  CHECK_FALSE(dependents.MayInclude(key));
  key.add_denied_models("a/own");
  CHECK(dependents.MayInclude(key));

  key.Clear();
  key.mutable_allowed_models()->add_values("only");
  CHECK(dependents.MayInclude(key));

  key.Clear();
  key.mutable_allowed_providers()->add_values("a");
  CHECK(dependents.MayInclude(key));
}

}  // namespace
}  // namespace aurora::policyfile
