#include "dataplane/guardrails/engine/policy.h"

#include <algorithm>
#include <set>
#include <utility>

#include "dataplane/base/types/counted_limit.h"
#include "dataplane/base/types/person.h"

namespace aurora::guard {
namespace {

std::string_view Normal(std::string_view path) {
  return path == "/" ? std::string_view() : path;
}

// Calls `found` with the path and everything above it, down to "", until it returns true.
template <class Found>
void Upwards(std::string_view path, Found found) {
  path = Normal(path);
  while (!found(path) && !path.empty()) {
    const size_t slash = path.rfind('/');
    path = path.substr(0, slash == std::string_view::npos ? 0 : slash);
  }
}

// A request without a person has the path of its key.
bool IsPersonOf(std::string_view person_path, std::string_view user_path) {
  return person_path.size() > std::max<size_t>(user_path.size(), 1) && IsBelow(person_path, user_path);
}

// People are recorded in lower case, but a guardrail may spell their address otherwise. Other paths are case-sensitive.
std::string AsRecorded(std::string_view path) {
  const std::string_view name = path.substr(path.rfind('/') + 1);
  const bool is_address = name.contains('@') && !name.contains('%');
  return is_address ? model::PersonPath(model::ParentPath(path), model::PersonSegment(name)) : std::string(path);
}

// Whether a request that obeys `plan` also obeys `other`. Either may be null.
bool Includes(const Plan* plan, const Plan* other) {
  const auto in_plan = [plan](const GuardrailPtr& one) {
    return plan != nullptr && std::ranges::count(plan->guardrails, one) > 0;
  };
  return other == nullptr || other == plan ||
         (other->missing.empty() && std::ranges::all_of(other->guardrails, in_plan) &&
          (other->prompts.empty() || other->prompts == plan->prompts));
}

}  // namespace

std::string ScopeOf(const Workflow& workflow) {
  return workflow.provider + "/" + workflow.model + (workflow.user_path.empty() ? "" : "#" + workflow.user_path);
}

bool IsBelow(std::string_view path, std::string_view above) {
  above = Normal(above);
  return above.empty() || (path.starts_with(above) && (path.size() == above.size() || path[above.size()] == '/'));
}

Policy::Policy(std::vector<GuardrailPtr> guardrails, std::vector<Workflow> workflows, std::string secret) {
  std::sort(guardrails.begin(), guardrails.end(), [](const GuardrailPtr& a, const GuardrailPtr& b) {
    return a->order != b->order ? a->order < b->order : a->name < b->name;
  });
  guardrails_ = guardrails;
  StringMap<GuardrailPtr> by_name;
  for (const GuardrailPtr& guardrail : guardrails) {
    by_name.emplace(guardrail->name, guardrail);
    remembers_ = remembers_ || guardrail->Remembers();
  }
  Compiler compiler(std::move(secret));
  AddPathPlans(compiler);
  for (Workflow& workflow : workflows) {
    Add(std::move(workflow), by_name, compiler);
  }
  for (const auto& [path, plan] : path_plans_) {
    any_model_[path] = ChoicesForAnyModel(path, "", compiler);
    if (!path.empty()) {
      any_model_of_people_[path] = ChoicesForAnyModel(path.substr(0, path.rfind('/')), path, compiler);
    }
  }
  for (const auto& [path, providers] : workflows_) {
    any_model_[path] = ChoicesForAnyModel(path, "", compiler);
  }
}

// By provider.
StringMap<Choice> Policy::ChoicesForAnyModel(std::string_view user_path, std::string_view person_path,
                                             Compiler& compiler) {
  std::map<std::string, std::set<std::string_view>> models;  // sorted, so that all nodes use one order
  Upwards(user_path, [&](std::string_view path) {
    if (const auto found = workflows_.find(path); found != workflows_.end()) {
      for (const auto& [provider, own] : found->second.by_name) {
        for (const auto& [model, rule] : own.by_name) {
          models[provider].insert(model);
        }
      }
    }
    return false;
  });
  StringMap<Choice> choices;
  for (const auto& [provider, names] : models) {
    const Choice common = Find(user_path, provider, "", person_path);
    std::vector<const Plan*> plans;
    for (const std::string_view model : names) {
      plans.push_back(Find(user_path, provider, model, person_path).plan);
    }
    std::erase(plans, nullptr);
    choices[provider] = {JoinPlans(common.plan, plans, compiler), common.workflow};
  }
  return choices;
}

// More checks are stricter, but the system prompt of one model would displace that of another.
const Plan* Policy::JoinPlans(const Plan* common, const std::vector<const Plan*>& of_models, Compiler& compiler) {
  const PlanKey of_common =
      common == nullptr ? PlanKey() : PlanKey(common->guardrails, common->prompts, common->missing);
  PlanKey key = of_common;
  auto& [guardrails, prompts, missing] = key;
  std::set<GuardrailPtr> seen(guardrails.begin(), guardrails.end());
  for (const Plan* const plan : of_models) {
    for (const GuardrailPtr& one : plan->guardrails) {
      if (seen.insert(one).second) {
        guardrails.push_back(one);
      }
    }
    missing = std::max(missing, plan->missing);
  }
  if (key == of_common) {
    return common;
  }
  std::shared_ptr<const Plan>& joined = joined_plans_[key];
  if (joined == nullptr) {
    auto plan = std::make_shared<Plan>(*compiler.Compile(guardrails, true, missing));
    plan->prompts_of_models.assign(plan->prompts.begin() + std::ssize(prompts), plan->prompts.end());
    plan->prompts = prompts;  // those of `common`, which come first
    joined = std::move(plan);
  }
  return joined.get();
}

const Choice* Policy::FindForAnyModel(std::string_view user_path, std::string_view provider,
                                      std::string_view person_path) const {
  if (const auto found =
          IsPersonOf(person_path, user_path) ? any_model_of_people_.find(person_path) : any_model_of_people_.end();
      found != any_model_of_people_.end()) {
    const auto own = found->second.find(provider);
    return own == found->second.end() ? nullptr : &own->second;
  }

  const Choice* choice = nullptr;
  Upwards(user_path, [&](std::string_view path) {
    if (const auto found = any_model_.find(path); found != any_model_.end() && found->second.contains(provider)) {
      choice = &found->second.find(provider)->second;
    }
    return choice != nullptr;
  });
  return choice;
}

// All guardrails above a path lie on the way to it. So a request obeys the plan of the deepest path above its own.
void Policy::AddPathPlans(Compiler& compiler) {
  for (const GuardrailPtr& guardrail : guardrails_) {
    const std::string written(Normal(guardrail->user_path));
    for (const std::string& path : {written, AsRecorded(written)}) {
      if (guardrail->enabled && !path_plans_.contains(path)) {
        path_plans_.emplace(path, compiler.Compile(GuardrailsOf(path), true));
      }
    }
  }
}

// The enabled ones of this path and of those above it, in order.
std::vector<GuardrailPtr> Policy::GuardrailsOf(std::string_view user_path) const {
  std::vector<GuardrailPtr> above;
  std::ranges::copy_if(guardrails_, std::back_inserter(above), [user_path](const GuardrailPtr& one) {
    const bool is_other_spelling = user_path.contains('@') && user_path == AsRecorded(one->user_path);
    return one->enabled && (IsBelow(user_path, one->user_path) || is_other_spelling);
  });
  return above;
}

// The requests of a workflow have the plan of its own path, or that of a path below it.
void Policy::AddExemptions(const Workflow& workflow, Compiler& compiler, Rule& rule) {
  const auto is_exempt = [&workflow](const GuardrailPtr& one) {
    return std::ranges::contains(workflow.exempt, one->name);
  };
  const Plan* const own = PlanOf(workflow.user_path);
  for (const auto& [path, plan] : path_plans_) {
    if (plan.get() != own && !IsBelow(path, workflow.user_path)) {
      continue;
    }
    std::vector<GuardrailPtr> rest = GuardrailsOf(path);
    if (std::erase_if(rest, is_exempt) == 0) {
      continue;
    }

    std::shared_ptr<const Plan>& reduced = reduced_plans_[rest];
    if (reduced == nullptr && !rest.empty()) {
      reduced = compiler.Compile(std::move(rest), true);
    }
    rule.without_exempt.emplace(plan.get(), reduced);
  }
}

void Policy::Add(Workflow workflow, const StringMap<GuardrailPtr>& by_name, Compiler& compiler) {
  Rule rule;
  if (workflow.guardrails && !workflow.refs.empty()) {
    std::vector<GuardrailPtr> chosen;
    std::string missing;
    for (const std::string& ref : workflow.refs) {
      if (const auto found = by_name.find(ref); found != by_name.end()) {
        chosen.push_back(found->second);
      } else {
        missing = ref;
      }
    }
    rule.plan = compiler.Compile(std::move(chosen), false, std::move(missing));
  } else if (workflow.guardrails && !workflow.exempt.empty()) {
    AddExemptions(workflow, compiler, rule);
  }
  Providers& providers = workflows_[std::string(Normal(workflow.user_path))];
  providers.disables_budgets = providers.disables_budgets || !workflow.budget;
  const std::string provider = workflow.provider;
  const std::string model = workflow.model;
  rule.workflow = std::move(workflow);
  if (provider.empty()) {
    providers.all = std::make_unique<Rule>(std::move(rule));
  } else if (model.empty()) {
    providers.by_name[provider].all = std::make_unique<Rule>(std::move(rule));
  } else {
    providers.by_name[provider].by_name.insert_or_assign(model, std::move(rule));
  }
}

const Plan* Policy::PlanOf(std::string_view user_path) const {
  const Plan* plan = nullptr;
  Upwards(user_path, [&](std::string_view path) {
    const auto found = path_plans_.find(path);
    plan = found == path_plans_.end() ? nullptr : found->second.get();
    return plan != nullptr;
  });
  return plan;
}

bool Policy::MayDisableBudgets(std::string_view user_path) const {
  bool disables = false;
  Upwards(user_path, [&](std::string_view path) {
    const auto found = workflows_.find(path);
    disables = found != workflows_.end() && found->second.disables_budgets;
    return disables;
  });
  return disables;
}

std::vector<std::string_view> Policy::ModelsWithOtherGuardrails(std::string_view user_path, std::string_view provider,
                                                                std::string_view model,
                                                                std::string_view person_path) const {
  std::vector<std::string_view> names;
  Upwards(user_path, [&](std::string_view path) {
    const auto providers = workflows_.find(path);
    if (providers == workflows_.end() || !providers->second.by_name.contains(provider)) {
      return false;
    }
    const Plan* const applied = Find(user_path, provider, model, person_path).plan;
    for (const auto& [name, rule] : providers->second.by_name.find(provider)->second.by_name) {
      if (!Includes(applied, Find(user_path, provider, name, person_path).plan)) {
        names.push_back(name);
      }
    }
    if (!Includes(applied, Find(user_path, provider, "", person_path).plan)) {
      names.emplace_back();
    }
    return false;
  });
  return names;
}

Choice Policy::Find(std::string_view user_path, std::string_view provider, std::string_view model,
                    std::string_view person_path) const {
  const Rule* rule = nullptr;
  Upwards(user_path, [&](std::string_view path) {
    const auto providers = workflows_.find(path);
    if (providers == workflows_.end()) {
      return false;
    }
    if (const auto models = providers->second.by_name.find(provider); models != providers->second.by_name.end()) {
      const auto named = models->second.by_name.find(model);
      rule = named == models->second.by_name.end() ? models->second.all.get() : &named->second;
    }
    rule = rule == nullptr ? providers->second.all.get() : rule;
    return rule != nullptr;
  });
  if (rule != nullptr && (!rule->workflow.guardrails || !rule->workflow.refs.empty())) {
    return {rule->plan.get(), &rule->workflow};
  }

  const Plan* const of_path = PlanOf(IsPersonOf(person_path, user_path) ? person_path : user_path);
  if (rule == nullptr) {
    return {of_path, nullptr};
  }
  const auto reduced = rule->without_exempt.find(of_path);
  return {reduced == rule->without_exempt.end() ? of_path : reduced->second.get(), &rule->workflow};
}

}  // namespace aurora::guard
