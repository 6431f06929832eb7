#include "dataplane/plan/access/survey.h"

#include <algorithm>

#include "dataplane/base/types/aliases.h"
#include "dataplane/base/types/person.h"
#include "dataplane/guardrails/engine/applied.h"
#include "dataplane/guardrails/engine/policy.h"
#include "dataplane/limits/admission/budgets.h"
#include "dataplane/limits/admission/words.h"
#include "dataplane/proxy/admission/admit.h"
#include "dataplane/routing/mcp/servers.h"
#include "shared/http/message.h"

namespace aurora::plan {
namespace {

// A route has room for only some targets of a large alias, which are drawn at random.
constexpr int kDrawsOfFullRoute = 64;

// Returns "chat (fallback)" or "chat (rule 2 (tag batch), fallback)".
std::string WayTo(const std::string& name, const routing::Route& route, uint32_t index) {
  if (route.alias == nullptr) {
    return name;
  }
  const model::AliasTarget& target = *route.AliasTargetAt(index);
  const bool is_first = target.role == model::TargetRole::kRegular && target.order == route.AliasTargetAt(0)->order;
  std::string how = route.alias->stored().condition.text;
  if (!is_first) {
    how.append(how.empty() ? "" : ", ").append(target.role == model::TargetRole::kSearch ? "web search" : "fallback");
  }
  return how.empty() ? name : name + " (" + how + ")";
}

// Returns "$500 per month for /sales".
std::string DescribeBudget(const model::CountedLimit& limit, std::string_view child) {
  const std::string period = " " + charges::PerWindow(limit.window);
  const std::string holder = !child.empty() ? std::string(child) : limit.path == nullptr ? "the key" : *limit.path;
  const std::string name(limit.model_budget());
  return "$" + charges::UsdText(limit.max) + period + " for " + holder + (name.empty() ? "" : " (" + name + ")");
}

// The patterns of a key and of all grants, whoever has them.
std::set<std::string> ToolPatternsAt(const mcp::Server& server, const model::AuthKey& key) {
  std::set<std::string> patterns = {"*"};
  for (const std::string& pattern : key.tools) {
    patterns.insert(pattern.substr(pattern.find('/') + 1));
  }
  for (const mcp::Grant& grant : server.grants) {
    patterns.insert(grant.tools.begin(), grant.tools.end());
  }
  if (!server.pinned) {
    return patterns;
  }

  std::erase_if(patterns, [](const std::string& pattern) { return !pattern.starts_with("method:"); });
  for (const auto& [tool, hash] : server.pins) {
    patterns.insert(tool);
  }
  return patterns;
}

}  // namespace

Survey::Survey(std::shared_ptr<const model::Snapshot> snapshot, Wanted wanted, int64_t unix_us)
    : catalog_(*snapshot->catalog),
      wanted_(std::move(wanted)),
      wants_alias_(!wanted_.model.empty() && !catalog_.models_by_name.contains(wanted_.model) &&
                   !catalog_.model_by_qualified_name.contains(wanted_.model) &&
                   model::FindAlias(catalog_, wanted_.model) != nullptr) {
  environment_.snapshot = std::move(snapshot);
  environment_.unix_us = unix_us;
  environment_.arena = &arena_;
  environment_.health = &health_;
  environment_.steps = &workflows_;

  if (wants_alias_) {
    names_ = {wanted_.model};
  } else if (!wanted_.model.starts_with(mcp::kProviderPrefix)) {
    names_ = wanted_.model.empty() ? NamesInCatalog(catalog_) : NamesLeadingTo(catalog_, wanted_.model);
    std::erase_if(names_, [this](const std::string& name) { return !MayLeadToWanted(name); });
  }

  model::ForEachAliasAndRule(
      catalog_, [this](const model::Alias& alias) { paths_with_rules_.insert(alias.condition.user_path); });
  for (size_t i = 0; catalog_.mcp != nullptr && i < catalog_.mcp->list.size(); ++i) {
    for (const mcp::Grant& grant : catalog_.mcp->list[i].grants) {
      paths_with_rules_.insert(grant.user_path);
    }
  }
}

bool Survey::IsWanted(std::string_view provider, std::string_view model, std::string_view upstream) const {
  const auto is_named = [&](std::string_view name) {
    return http::EqualsIgnoreCase(wanted_.model, name) ||
           http::EqualsIgnoreCase(wanted_.model, std::string(provider).append("/").append(name));
  };
  return (wanted_.provider.empty() || http::EqualsIgnoreCase(wanted_.provider, provider)) &&
         (wanted_.model.empty() || wants_alias_ || is_named(model) || is_named(upstream));
}

// This only spares work: without a key, the router applies no rule.
bool Survey::MayLeadToWanted(const std::string& name) {
  const auto leads_there = [&](const model::Alias* alias) {
    routing::Route route;
    const routing::Question question{.asked = name, .now = environment_.now, .alias = alias};
    const routing::Expansion expanded = routing::Resolve(catalog_, question, health_, route);
    const auto is_wanted = [&](const routing::Candidate& one) {
      return IsWanted(catalog_.providers[one.provider].name, routing::ModelName(catalog_, one, name),
                      routing::UpstreamName(catalog_, one, name));
    };
    return route.count >= routing::kCandidatesMax / 2 ||
           std::ranges::any_of(std::span(route.candidates).first(route.count), is_wanted);
  };

  const model::Alias* const alias = model::FindAlias(catalog_, name);
  return leads_there(alias) || (alias != nullptr && !alias->rules.empty());
}

Reach Survey::Of(const model::KeySecret& secret, const std::string& person) {
  Reach reach;
  const model::AuthKey& key = *secret.key;
  admission::Admission admission(environment_);
  admission::Rejected rejected = admission.AuthenticateReplayed(secret.sha256);
  record_.auth_key_id = key.id;
  record_.user_path = key.user_path;
  if (!rejected) {
    rejected = person.empty() ? admission.IdentifyPerson({.key = &key}, /*in_header=*/std::string_view(), record_)
                              : admission.NamePerson(person, record_);
  }
  reach.user_path = record_.user_path.view();
  if (rejected) {
    reach.rejection = rejected->error.message;
    return reach;
  }

  FindBudgets(key, reach.user_path);

  // A provider with `client_credential` serves only the requests that bring one.
  const bool needs_only_one = !wanted_.provider.empty() && wanted_.model.empty();
  const ModelNames own_names = wanted_.model.empty() ? NamesInRules(catalog_, key) : ModelNames();
  for (int round = catalog_.has_client_credentials ? 2 : 1; round > 0; --round) {
    for (const ModelNames* const names : {&std::as_const(names_), &own_names}) {
      for (auto name = names->begin(); name != names->end() && (!needs_only_one || reach.grants.empty()); ++name) {
        TryName(admission, *name, reach);
      }
    }
    admission.AllowClientCredential();
  }
  AddTools(key, reach);
  return reach;
}

// A client chooses its tags and the size of its prompt, and so can meet those conditions of any rule.
void Survey::TryName(const admission::Admission& admission, const std::string& name, Reach& reach) {
  const model::RequestTags& own_tags = admission.key().tags;
  record_.tags = own_tags;
  TryRequest(admission, name, /*input_tokens=*/0, reach);

  const model::Alias* const alias = model::FindAlias(catalog_, name);
  for (size_t i = 0; alias != nullptr && i < alias->rules.size(); ++i) {
    const model::AliasCondition& condition = alias->rules[i].condition;
    record_.tags = condition.tag.empty() ? own_tags : own_tags.With(condition.tag);
    TryRequest(admission, name, condition.above_input_tokens + 1, reach);
  }
}

void Survey::TryRequest(const admission::Admission& admission, const std::string& name, int64_t input_tokens,
                        Reach& reach) {
  const admission::RequestFacts facts{
      .model = name, .by_model = &routes::kChatCompletions, .input_tokens = input_tokens};
  for (int draw = 0, draws = 1; draw < draws; ++draw) {
    arena_.Reset();
    routing::Route route;
    const admission::Verdict verdict = admission::Admit(admission, facts, route, record_);
    if (verdict.rejected) {
      return;
    }

    for (uint32_t i = 0; i < route.count; ++i) {
      const routing::Candidate& target = route.candidates[i];
      const std::string& provider = catalog_.providers[target.provider].name;
      const std::string_view model = routing::ModelName(catalog_, target, verdict.model);
      if (IsWanted(provider, model, routing::UpstreamName(catalog_, target, verdict.model))) {
        GrantAt(admission.key(), provider, model, reach).names.insert(WayTo(name, route, i));
      }
    }

    // The workflow of the target that is drawn first decides whether the others are fallbacks.
    const bool lacks_targets = route.alias != nullptr && route.count < route.alias->targets.size();
    if (lacks_targets && (route.count >= routing::kCandidatesMax / 2 || catalog_.guards != nullptr)) {
      draws = kDrawsOfFullRoute;
    }
  }
}

void Survey::AddTools(const model::AuthKey& key, Reach& reach) const {
  const mcp::Caller caller{key, reach.user_path};
  for (size_t i = 0; catalog_.mcp != nullptr && !wants_alias_ && i < catalog_.mcp->list.size(); ++i) {
    const mcp::Server& server = catalog_.mcp->list[i];
    const std::string provider = std::string(mcp::kProviderPrefix) + server.name;
    std::set<std::string> tools = ToolPatternsAt(server, key);
    if (const std::string tool = wanted_.model.substr(wanted_.model.find('/') + 1);
        !server.pinned && (wanted_.provider == provider || wanted_.model.starts_with(provider + "/"))) {
      tools.insert(tool.empty() ? "*" : tool);
    }

    for (const std::string& tool : tools) {
      const bool is_granted = tool.starts_with("method:")
                                  ? mcp::IsMethodGranted(caller, server, tool.substr(tool.find(':') + 1))
                                  : mcp::IsGranted(caller, server, tool);
      if (is_granted && IsWanted(provider, tool, tool)) {
        GrantAt(key, provider, tool, reach).names.insert("/mcp/" + server.name);
      }
    }
  }
}

Grant& Survey::GrantAt(const model::AuthKey& key, std::string_view provider, std::string_view model,
                       Reach& reach) const {
  const auto [place, is_new] = reach.grants.try_emplace({std::string(provider), std::string(model)});
  Grant& grant = place->second;
  if (!is_new) {
    return grant;
  }

  const guard::Choice choice = catalog_.guards == nullptr
                                   ? guard::Choice()
                                   : catalog_.guards->Find(key.user_path, provider, model, reach.user_path);
  for (const guard::GuardrailPtr& guardrail : guard::AppliedGuardrails(choice.plan)) {
    grant.guardrails.push_back(guardrail->name + (guardrail->monitor ? " (monitor)" : ""));
  }
  if (choice.plan != nullptr && !choice.plan->missing.empty()) {
    grant.guardrails.push_back(choice.plan->missing + " (missing, so requests fail)");
  }

  if (choice.workflow != nullptr && !choice.workflow->budget) {
    return grant;
  }
  for (const auto& [limit, description] : budgets_) {
    if (charges::CountsModel(*limit, provider, model)) {
      grant.budgets.push_back(description);
    }
  }
  return grant;
}

void Survey::FindBudgets(const model::AuthKey& key, const std::string& user_path) {
  budgets_.clear();
  const model::SharedLimits* const shared = environment_.snapshot->shared_limits.get();
  if (shared == nullptr) {
    return;
  }
  charges::ForEachShared(*shared, key.id, user_path, [&](const model::CountedLimit& limit, std::string_view child) {
    if (limit.unit == model::LimitUnit::kMicroUsd) {
      budgets_.emplace_back(&limit,
                            DescribeBudget(child.empty() ? limit : charges::InstanceOf(*shared, limit, child), child));
    }
  });

  // The budget that each person of a shared key has by default.
  if (user_path == key.user_path && IsSharedByPeople(key)) {
    const std::string anyone = model::PersonPath(key.user_path, "*");
    charges::ForEachShared(*shared, key.id, anyone, [&](const model::CountedLimit& limit, std::string_view child) {
      if (child == anyone && limit.unit == model::LimitUnit::kMicroUsd) {
        budgets_.emplace_back(&limit, DescribeBudget(limit, "each person"));
      }
    });
  }
}

bool Survey::IsSharedByPeople(const model::AuthKey& key) const {
  const auto& jwt_keys = environment_.snapshot->jwt_keys;
  const bool serves_tokens = jwt_keys != nullptr && (jwt_keys->contains(key.id) || jwt_keys->contains(key.name));
  return serves_tokens || key.person_from_body || !key.person_header.empty();
}

std::set<std::string> Survey::PeopleWithOwnRules(const model::AuthKey& key) const {
  std::set<std::string> people;
  for (const std::string& path : paths_with_rules_) {
    const std::string person = path.substr(path.rfind('/') + 1);
    if (!person.empty() && model::PersonPath(key.user_path, person) == path) {
      people.insert(person);
    }
  }
  return people;
}

bool Survey::HasBudget(const model::AuthKey& key) const {
  const model::SharedLimits* const shared = environment_.snapshot->shared_limits.get();
  const std::string path = key.owner.empty() ? key.user_path : model::PersonPath(key.user_path, key.owner);
  const guard::Workflow* const workflow =
      catalog_.guards == nullptr ? nullptr : catalog_.guards->Find(key.user_path, "", "", path).workflow;
  if (shared == nullptr || (workflow != nullptr && !workflow->budget)) {
    return false;
  }

  bool has_budget = false;
  charges::ForEachShared(*shared, key.id, path, [&](const model::CountedLimit& limit, std::string_view /*child*/) {
    has_budget = has_budget || (limit.unit == model::LimitUnit::kMicroUsd && limit.model_budget().empty());
  });
  return has_budget;
}

}  // namespace aurora::plan
