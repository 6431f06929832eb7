// The settings of the proxy and its router: fallbacks, retries, budgets, and what belongs to the nodes.
#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"
#include "shared/litellm/draft.h"

namespace aurora::litellm {
namespace {

// Settings that become no document, and why.
struct Elsewhere {
  std::string_view name;  // with a trailing '*': all that begin so
  std::string_view why;
};
constexpr std::array kElsewhere = {
    Elsewhere{"master_key", "is a node setting: AURORA_MASTER_KEY"},
    Elsewhere{"salt_key", "is not needed: AURORA_ENCRYPTION_KEY of the nodes encrypts credentials"},
    Elsewhere{"database_*", "is not needed: each node keeps its own SQLite"},
    Elsewhere{"store_model_in_db", "is not needed: documents are stored on all nodes"},
    Elsewhere{"redis_*", "is not needed: the nodes count limits together without Redis"},
    Elsewhere{"cache*", "is a node setting: see the settings of the response cache"},
    Elsewhere{"drop_params", "is not needed: requests are translated for each provider"},
    Elsewhere{"modify_params", "is not needed: requests are translated for each provider"},
    Elsewhere{"success_callback", "is not imported: every node has metrics and a usage log"},
    Elsewhere{"failure_callback", "is not imported: every node has metrics and a usage log"},
    Elsewhere{"callbacks", "is not imported: every node has metrics and a usage log"},
    Elsewhere{"alerting*", "is not imported: see the alert rules for Prometheus"},
    Elsewhere{"set_verbose", "is a node setting: log.level"},
};

std::string_view WhyNotTaken(std::string_view name) {
  for (const Elsewhere& e : kElsewhere) {
    const bool prefix = e.name.ends_with('*');
    if (prefix ? name.starts_with(e.name.substr(0, e.name.size() - 1)) : name == e.name) {
      return e.why;
    }
  }
  return "is not imported";
}

// The groups that `names` lead to, as indexes. A single name counts as a list.
std::vector<size_t> FallbacksOf(const Json& names, const std::string& field, Draft& draft) {
  std::vector<size_t> found;
  for (const Json& name : names.is_array() ? names : Json::array({names})) {
    const auto fallback = draft.group_at.find(name.is_string() ? name.get<std::string>() : "");
    if (fallback == draft.group_at.end()) {
      draft.Say(field, "names " + name.dump() + ", which is not a model_name");
    } else {
      found.push_back(fallback->second);
    }
  }
  return found;
}

// Puts the targets of the fallbacks behind the group's own. `before`: the groups as they were without any fallback.
void AddFallbacks(const std::vector<size_t>& fallbacks, const std::vector<Group>& before, Group& group) {
  for (const size_t fallback : fallbacks) {
    int64_t order = 0;
    for (const Target& target : group.targets) {
      order = std::max(order, target.order + 1);
    }
    for (Target target : before[fallback].targets) {
      target.order += order;
      const bool known = std::any_of(group.targets.begin(), group.targets.end(),
                                     [&](const Target& t) { return t.model == target.model; });
      if (!known) {
        group.targets.push_back(std::move(target));
      }
    }
  }
}

// [{"gpt-4o": ["claude", "gemini"]}, {"*": ["claude"]}]. "*" stands for each model_name without an entry of its own.
void ReadFallbacks(const Json& list, const std::string& field, Draft& draft) {
  if (!list.is_array() && !list.is_null()) {
    draft.Say(field, "is not imported: it is not a list");
    return;
  }
  const std::vector<Group> before = draft.groups;
  std::set<std::string> named;
  std::vector<size_t> of_others;
  for (size_t i = 0; i < list.size(); ++i) {
    const std::string at = field + "[" + std::to_string(i) + "]";
    if (!list[i].is_object()) {
      draft.Say(at, "is not imported: it is not an object");
      continue;
    }
    for (const auto& [name, fallbacks] : list[i].items()) {
      if (name == "*") {
        of_others = FallbacksOf(fallbacks, at, draft);
      } else if (Group* const group = draft.FindGroup(name); group != nullptr) {
        named.insert(name);
        AddFallbacks(FallbacksOf(fallbacks, at, draft), before, *group);
      } else {
        draft.Say(at, "is not imported: \"" + name + "\" is not a model_name");
      }
    }
  }
  for (Group& group : draft.groups) {
    if (!named.contains(group.name)) {
      AddFallbacks(of_others, before, group);
    }
  }
}

// [{"gpt-4o": ["claude"]}], for the field `name` of the aliases.
void ReadClassFallbacks(const std::string& name, const Json& list, const std::string& field, Draft& draft) {
  constexpr size_t kModelsMax = 4;
  for (size_t i = 0; i < list.size(); ++i) {
    const std::string at = field + "[" + std::to_string(i) + "]";
    for (const auto& [group_name, fallbacks] : list[i].items()) {
      Group* const group = draft.FindGroup(group_name);
      if (group == nullptr) {
        draft.Say(at, "is not imported: \"" + group_name + "\" is not a model_name");
        continue;
      }
      std::vector<std::string>& models = group->class_fallbacks[name];
      for (const size_t fallback : FallbacksOf(fallbacks, at, draft)) {
        for (const Target& target : draft.groups[fallback].targets) {
          models.push_back(target.model);
        }
      }
      if (models.size() > kModelsMax) {
        draft.Say(at, "is imported with its first four deployments only");
        models.resize(kModelsMax);
      }
    }
  }
}

void ReadDefaultFallbacks(const Json& names, const std::string& field, Draft& draft) {
  const std::vector<Group> before = draft.groups;
  const std::vector<size_t> fallbacks = FallbacksOf(names, field, draft);
  for (Group& group : draft.groups) {
    AddFallbacks(fallbacks, before, group);
  }
}

void ReadAliases(const Json& aliases, const std::string& field, Draft& draft) {
  for (const auto& [name, value] : aliases.items()) {
    const Json& meant = value.is_object() ? Get(value, "model") : value;
    const Group* const group = meant.is_string() ? draft.FindGroup(meant.get<std::string>()) : nullptr;
    if (group == nullptr) {
      draft.Say(absl::StrCat(field, ".", name), "is not imported: it refers to no model_name");
    } else {
      draft.AddGroup({name, absl::StrCat(field, ".", name), group->targets, group->class_fallbacks});
    }
  }
}

// Sets a field of each provider that its own deployments do not set.
void SetEverywhere(const char* part, const char* name, const Json& value, Draft& draft) {
  for (Connection& connection : draft.connections) {
    if (Json& object = connection.spec[part]; !object.contains(name)) {
      object[name] = value;
    }
  }
}

void ReadStrategy(const Json& value, const std::string& field, Draft& draft) {
  const std::string strategy = value.is_string() ? value.get<std::string>() : "";
  if (strategy == "latency-based-routing") {
    draft.strategy = "latency";
  } else if (strategy == "cost-based-routing") {
    draft.strategy = "cost";
  } else if (strategy != "simple-shuffle") {
    draft.Say(field, "is imported as weighted: there is no " + value.dump() + " here");
  }
}

bool ReadSetting(const std::string& name, const Json& value, const std::string& field, Draft& draft) {
  if (name == "fallbacks") {
    ReadFallbacks(value, field, draft);
  } else if (name == "default_fallbacks") {
    ReadDefaultFallbacks(value, field, draft);
  } else if ((name == "context_window_fallbacks" || name == "content_policy_fallbacks") && value.is_array()) {
    ReadClassFallbacks(name, value, field, draft);
  } else if (name == "model_group_alias" && value.is_object()) {
    ReadAliases(value, field, draft);
  } else if (name == "routing_strategy") {
    ReadStrategy(value, field, draft);
  } else if (name == "num_retries" && value.is_number_integer()) {
    SetEverywhere("resilience", "max_retries", Retries(value), draft);
  } else if (name == "allowed_fails" && value.is_number_integer()) {
    SetEverywhere("resilience", "breaker_failures", std::max<int64_t>(value.get<int64_t>(), 0) + 1, draft);
  } else if (name == "cooldown_time" && value.is_number()) {
    SetEverywhere("resilience", "breaker_open_ms", Millis(value), draft);
  } else if ((name == "timeout" || name == "request_timeout") && value.is_number()) {
    SetEverywhere("timeouts", "total_ms", Millis(value), draft);
  } else {
    return false;
  }
  return true;
}

// The budget of the whole proxy.
void ReadBudget(const Json& settings, const std::string& field, Draft& draft) {
  const Json& budget = Get(settings, "max_budget");
  const Json& duration = Get(settings, "budget_duration");
  const std::string_view period = PeriodOf(duration.is_string() ? duration.get<std::string>() : "");
  if (budget.is_null()) {
    return;
  }
  if (!budget.is_number()) {
    draft.Say(field, "is not imported: it is not a number");
  } else if (budget.get<double>() <= 0) {
    draft.Say(field, "is " + budget.dump() + ", which LiteLLM treats as no budget: there is none here either");
  } else if (period.empty()) {
    draft.Say(field, "is not imported: budgets are for an hour, a day, a week or a month");
  } else {
    draft.Add("Budget", "path:/@" + std::string(period), Json{{"limit_usd", budget}});
  }
}

}  // namespace

void ReadSettings(const Json& settings, const std::string& section, Draft& draft) {
  if (!settings.is_object()) {
    return;
  }
  ReadBudget(settings, section + ".max_budget", draft);
  for (const auto& [name, value] : settings.items()) {
    const std::string field = absl::StrCat(section, ".", name);
    if (name != "max_budget" && name != "budget_duration" && !ReadSetting(name, value, field, draft)) {
      draft.Say(field, std::string(WhyNotTaken(name)));
    }
  }
}

}  // namespace aurora::litellm
