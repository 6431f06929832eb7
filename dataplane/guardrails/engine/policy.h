// Policy: which guardrails and which workflow a request obeys. Part of the Snapshot.
// Source: docs/guides/guardrails.md. Thread: built when the policy changes, then immutable.
// Order: exactly one workflow applies. The deepest user path wins, then provider and model, then the provider, then
// all. Unless it has a list, a request obeys the guardrails of its user path that the workflow does not exempt.
// Always: the key's path chooses the workflow. The person's path only adds guardrails, so a client that names a person
// cannot lose any.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "dataplane/guardrails/engine/guardrail.h"
#include "dataplane/guardrails/engine/plan.h"
#include "shared/base/string_map.h"

namespace aurora::guard {

// What one request obeys.
struct Choice {
  const Plan* plan = nullptr;          // null: no guardrail
  const Workflow* workflow = nullptr;  // null: none applies
};

class Policy {
 public:
  // `secret`: for CleanTexts; "": no text is remembered. What is remembered ends with the policy, which is rebuilt
  // when a guardrail or a workflow changes.
  Policy(std::vector<GuardrailPtr> guardrails, std::vector<Workflow> workflows, std::string secret = "");

  // `user_path`: the key's. `provider` and `model`: those of the target that is tried. `person_path`, here and below,
  // counts if it lies below `user_path`.
  Choice Find(std::string_view user_path, std::string_view provider, std::string_view model,
              std::string_view person_path = {}) const;
  // For a request whose model is unknown: the provider's choice, with the checks of all its models added. Null: no
  // model has a workflow of its own.
  const Choice* FindForAnyModel(std::string_view user_path, std::string_view provider,
                                std::string_view person_path = {}) const;
  // The provider's models that have guardrails, and other ones than `model` has. "" stands for all that have no
  // workflow of their own.
  std::vector<std::string_view> ModelsWithOtherGuardrails(std::string_view user_path, std::string_view provider,
                                                          std::string_view model,
                                                          std::string_view person_path = {}) const;
  // Whether a workflow of this path or of one above it switches budgets off, for any target.
  bool MayDisableBudgets(std::string_view user_path) const;
  // Whether some guardrail needs the fingerprints of restored secrets.
  bool remembers() const { return remembers_; }
  // All of them, also those that are disabled or that no request obeys.
  const std::vector<GuardrailPtr>& guardrails() const { return guardrails_; }

 private:
  struct Rule {
    Workflow workflow;
    std::shared_ptr<const Plan> plan;  // null: none, or that of the user path
    // What remains of each plan of a path that has an exempt guardrail; null: nothing.
    std::map<const Plan*, std::shared_ptr<const Plan>> without_exempt;
  };
  struct Models {
    std::unique_ptr<Rule> all;
    StringMap<Rule> by_name;
  };
  struct Providers {
    std::unique_ptr<Rule> all;
    StringMap<Models> by_name;
    bool disables_budgets = false;  // one of them does
  };

  using PlanKey = std::tuple<std::vector<GuardrailPtr>, std::vector<const Guardrail*>, std::string>;

  StringMap<Choice> ChoicesForAnyModel(std::string_view user_path, std::string_view person_path, Compiler& compiler);
  void AddExemptions(const Workflow& workflow, Compiler& compiler, Rule& rule);
  std::vector<GuardrailPtr> GuardrailsOf(std::string_view user_path) const;
  const Plan* JoinPlans(const Plan* common, const std::vector<const Plan*>& of_models, Compiler& compiler);
  void Add(Workflow workflow, const StringMap<GuardrailPtr>& by_name, Compiler& compiler);
  void AddPathPlans(Compiler& compiler);
  const Plan* PlanOf(std::string_view user_path) const;

  std::vector<GuardrailPtr> guardrails_;
  StringMap<Providers> workflows_;                     // by user path
  StringMap<std::shared_ptr<const Plan>> path_plans_;  // by user path
  StringMap<StringMap<Choice>> any_model_;             // by user path and provider
  StringMap<StringMap<Choice>> any_model_of_people_;   // the same for the person with this path
  std::map<PlanKey, std::shared_ptr<const Plan>> joined_plans_;
  std::map<std::vector<GuardrailPtr>, std::shared_ptr<const Plan>> reduced_plans_;  // Workflows share them.
  bool remembers_ = false;
};

// The scope of a workflow as operators write it: "/", "openai/", "openai/gpt-4o#/team".
std::string ScopeOf(const Workflow& workflow);

// Whether `path` is `above` or lies below it. "" is above all.
bool IsBelow(std::string_view path, std::string_view above);

}  // namespace aurora::guard
