#include "controlplane/changes/alarm/risks.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/numbers.h"
#include "controlplane/changes/alarm/explanation.h"
#include "shared/base/status.h"
#include "shared/base/user_path.h"
#include "shared/fields/fields.h"
#include "shared/schema/kinds.h"

namespace aurora::changes {
namespace {

using nlohmann::json;

// The estimates of requests differ by more than this anyway, so a smaller rise does not decide whether they fit.
constexpr double kHarmfulPriceFactor = 2;

// Null if there is no such member.
const json& MemberOf(const json& object, std::string_view name) {
  static const json kAbsent;
  const auto found = object.find(name);
  return found == object.end() ? kAbsent : *found;
}

std::string TextIn(const json& object, const std::string& name) {
  const json& member = MemberOf(object, name);
  return member.is_string() ? member.get<std::string>() : "";
}

double NumberIn(const json& object, const std::string& name) {
  const json& member = MemberOf(object, name);
  return member.is_number() ? member.get<double>() : 0;
}

bool IsUnset(const json& value) {
  return value.empty() || value == "" || value == 0;
}

bool ListContains(const json& list, const json& item) {
  return list.is_array() && std::find(list.begin(), list.end(), item) != list.end();
}

bool HasAllOf(const json& list, const json& items) {
  return std::all_of(items.begin(), items.end(), [&list](const json& item) { return ListContains(list, item); });
}

// An absent number stands for its default. One that is no number, such as "no limit", may be higher or lower.
bool IsRaised(const fields::FieldRule& field, const json& before, const json& after) {
  double level = before.is_number() ? before.get<double>() : 0;
  if (IsUnset(before) && !absl::SimpleAtod(Absl(field.default_value), &level)) {
    return false;
  }
  return level > 0 && after.is_number() && after >= level;
}

// Whether `is_harmless(name, before, after)` holds for each member that differs.
template <class Test>
bool AllDifferencesAre(const json& before, const json& after, Test is_harmless) {
  const auto holds_for = [&](const json& object) {
    const auto members = object.items();
    return std::all_of(members.begin(), members.end(), [&](const auto& member) {
      const json& was = MemberOf(before, member.key());
      const json& is = MemberOf(after, member.key());
      return was == is || is_harmless(member.key(), was, is);
    });
  };
  return holds_for(before) && holds_for(after);
}

bool MemberOnlyLoosens(const fields::MessageRule* message, std::string_view name, const json& before,
                       const json& after);

// Whether the field's option `loosens` shows that the new value fails no request that the old one has served.
bool OnlyLoosens(const fields::FieldRule& field, const json& before, const json& after) {
  using enum fields::Loosens;
  switch (field.loosens) {
    case kNoEffect:
      return true;
    case kIfWider:  // Without a list, all are allowed.
      return after.is_null() || (!before.empty() && HasAllOf(after, before));
    case kIfAdded:
      return HasAllOf(after, before);
    case kIfNarrower:
      return HasAllOf(before, after);
    case kIfHigher:
    case kIfHigherOrZero:
      return IsRaised(field, before, after);
    case kNever:
    case kIfChanged:
    case kIfLower:
    case kIfLater:
      return false;
    case kUndecided:
    case kIfAnyPart:
      break;
  }

  const auto part_only_loosens = [&field](const std::string& name, const json& was, const json& is) {
    return MemberOnlyLoosens(field.message, name, was, is);
  };
  const bool has_parts = field.type == fields::Type::kMessage && !field.list;
  return has_parts && AllDifferencesAre(before, after, part_only_loosens);
}

// The fields of a oneof share one member, such as a guardrail's `config`. A message without a declaration is null.
bool MemberOnlyLoosens(const fields::MessageRule* message, std::string_view name, const json& before,
                       const json& after) {
  return message != nullptr && std::ranges::any_of(message->fields, [&](const fields::FieldRule& field) {
           return field.member() == name && OnlyLoosens(field, before, after);
         });
}

bool IsHarmlessEdit(std::string_view kind, const std::string& field, const json& before, const json& after) {
  // With these values a guardrail lets the request pass, whatever it did before.
  const bool lets_pass = (field == "action" && after == "monitor") || (field == "on_error" && after == "allow");
  return lets_pass || MemberOnlyLoosens(fields::FindKind(kind), field, before, after);
}

void AddModelsOfProvider(const v1::ChangedRow& row, const json& before, const json& after, v1::RowRisks& risks) {
  if (before.empty() || after.empty() || !HasAllOf(after, before)) {  // without a list, it serves all that it has
    risks.add_fields("models");
  }
  for (const json& model : after) {
    if (model.is_string() && !ListContains(before, model)) {
      risks.add_names(row.id() + "/" + model.get<std::string>());
    }
  }
}

// The targets of an alias by their model, and the lowest of their orders.
struct AliasTargets {
  explicit AliasTargets(const json& list) {
    for (const json& target : list) {
      by_model[TextIn(target, "model")] = target;
      first = std::min(first, NumberIn(target, "order"));
    }
  }

  std::map<std::string, json> by_model;
  double first = std::numeric_limits<double>::max();
};

// A request fails only after all targets have, unless one rejects it. So a new fallback cannot fail any.
void AddTargetsOfAlias(const AliasTargets& before, const AliasTargets& after, v1::RowRisks& risks) {
  const auto only_balances = [](const std::string& field, const json& was, const json& is) {
    return field == "order" || field == "weight" ||
           MemberOnlyLoosens(fields::FindMessage("AliasTarget"), field, was, is);
  };
  double last_kept = 0;
  for (const auto& [model, was] : before.by_model) {
    const auto kept = after.by_model.find(model);
    if (kept == after.by_model.end() || !AllDifferencesAre(was, kept->second, only_balances)) {
      risks.add_fields("targets");
      return;
    }
    last_kept = std::max(last_kept, NumberIn(kept->second, "order"));
  }

  for (const auto& [model, is] : after.by_model) {
    const auto known = before.by_model.find(model);
    const double order = NumberIn(is, "order");
    const bool is_new = known == before.by_model.end();
    const bool comes_first = !is_new && order == after.first && NumberIn(known->second, "order") != before.first;
    if (comes_first || (is_new && order <= last_kept)) {
      risks.add_names(model);
      risks.add_fields("targets.order");
    } else if (!is_new && after.by_model.size() > 1 && MemberOf(is, "weight") != MemberOf(known->second, "weight")) {
      risks.add_fields("targets.weight");
    }
  }
}

// Names the user paths of the rules that were added, changed or removed, if each has one and the others keep their
// order.
void AddRulesOfAlias(const json& before, const json& after, v1::RowRisks& risks) {
  risks.add_fields("rules");
  std::set<std::string> paths;
  const auto kept_of = [&paths](const json& rules, const json& others) {
    std::vector<json> kept;
    for (const json& rule : rules) {
      if (ListContains(others, rule)) {
        kept.push_back(rule);
      } else {
        paths.insert(TextIn(rule, "user_path"));
      }
    }
    return kept;
  };
  if (kept_of(before, after) != kept_of(after, before) || paths.contains("") || paths.contains("/")) {
    return;
  }
  for (const std::string& path : paths) {
    risks.add_names(std::string(kRulePathPrefix) + path);
  }
}

void AddEditedFields(const v1::ChangedRow& row, const RowValues& values, v1::RowRisks& risks) {
  const bool has_one_target = MemberOf(values.after, "targets").size() == 1;
  for (const std::string& field : row.fields()) {
    const json& before = MemberOf(values.before, field);
    const json& after = MemberOf(values.after, field);
    if (row.kind() == schema::kProvider && field == "models") {
      AddModelsOfProvider(row, before, after, risks);
    } else if (field == "targets") {
      AddTargetsOfAlias(AliasTargets(before), AliasTargets(after), risks);
    } else if (field == "rules" && row.kind() == schema::kAlias) {
      AddRulesOfAlias(before, after, risks);
    } else if (!IsHarmlessEdit(row.kind(), field, before, after) && !(field == "strategy" && has_one_target)) {
      risks.add_fields(field);
    }
  }
}

// The model was usually served before it was registered, so only what the entry says about it is new.
void AddNewModel(const v1::ChangedRow& row, const json& model, v1::RowRisks& risks) {
  const std::string upstream = TextIn(model, "upstream_id");
  if (!upstream.empty() && row.id() != TextIn(model, "provider") + "/" + upstream) {
    risks.add_fields("upstream_id");
  }
  if (MemberOf(model, "enabled") == false) {
    risks.add_fields("enabled");
  }
  for (const char* const field : {"base_model", "context_window", "max_output_tokens", "capabilities", "modalities"}) {
    if (!IsUnset(MemberOf(model, field))) {
      risks.add_fields(field);
    }
  }
}

bool HasTargetLike(const json& holder, std::string_view selector) {
  const json& targets = MemberOf(holder, "targets");
  const json& rules = MemberOf(holder, "rules");
  const auto matches = [selector](const json& target) {
    const std::string model = TextIn(target, "model");
    return MayMatchModel(selector, model) || MayMatchModel(model, selector);
  };
  const auto rule_matches = [&matches](const json& rule) {
    return std::any_of(MemberOf(rule, "targets").begin(), MemberOf(rule, "targets").end(), matches);
  };
  return std::any_of(targets.begin(), targets.end(), matches) || std::any_of(rules.begin(), rules.end(), rule_matches);
}

// A target without a provider, or that of a rule, may well not concern the requests that fail.
void AddLosingAliases(const v1::ChangedRow& row, const RowValues& values, v1::RowRisks& risks) {
  const std::string selector = row.kind() == schema::kProvider ? row.id() + "/" : row.id();
  const auto is_lost = [&selector](const json& target) {
    const std::string model = TextIn(target, "model");
    return model.find('/') != std::string::npos && MayMatchModel(selector, model);
  };
  for (const json& alias : values.related) {
    if (const json& targets = MemberOf(alias, "targets"); std::any_of(targets.begin(), targets.end(), is_lost)) {
      risks.add_names(std::string(kLosingAliasPrefix) + TextIn(alias, "name"));
    }
  }
}

void AddNewPrice(const RowValues& values, v1::RowRisks& risks) {
  const auto stays_affordable = [](const std::string& field, const json& was, const json& is) {
    if (is.is_number()) {
      return is.get<double>() <= kHarmfulPriceFactor * (was.is_number() ? was.get<double>() : 0);
    }
    return field != "tiers";
  };
  if (!values.before.empty() && AllDifferencesAre(values.before, values.after, stays_affordable)) {
    return;
  }

  const std::string selector = TextIn(values.after, "selector");
  risks.add_fields("price");
  risks.add_names(selector);
  for (const json& alias : values.related) {
    if (HasTargetLike(alias, selector)) {
      risks.add_names(TextIn(alias, "name"));
    }
  }
}

bool HasFeature(const json& workflow, const std::string& name) {
  return MemberOf(MemberOf(workflow, "features"), name) != false;
}

// "*" stands for those of the user path.
std::set<std::string> GuardrailsRunBy(const json& workflow) {
  std::set<std::string> names;
  for (const json& guardrail : MemberOf(workflow, "guardrails")) {
    names.insert(TextIn(guardrail, "ref"));
  }
  if (names.empty() && HasFeature(workflow, "guardrails")) {
    names.insert("*");
  }
  return names;
}

// Without a workflow of their own, the requests of a scope have that of another scope, or the defaults.
std::vector<const json*> WorkflowsInEffect(const json& own, const std::string& path, const std::vector<json>& others) {
  std::vector<const json*> all = {&own};
  for (const json& other : others) {
    const std::string other_path = TextIn(other, "user_path");
    const bool overlaps =
        path.empty() || other_path.empty() || IsWithinPath(path, other_path) || IsWithinPath(other_path, path);
    if (own.empty() && overlaps) {
      all.push_back(&other);
    }
  }
  return all;
}

void CompareWorkflows(const json& before, const json& after, std::set<std::string>& fields,
                      std::set<std::string>& names) {
  if (HasFeature(after, "budget") && !HasFeature(before, "budget")) {
    fields.insert("features.budget");
  }
  if (!HasFeature(after, "fallback") && HasFeature(before, "fallback")) {
    fields.insert("features.fallback");
  }
  const std::set<std::string> ran = GuardrailsRunBy(before);
  const std::set<std::string> run = GuardrailsRunBy(after);
  if (ran != run) {
    fields.insert("guardrails");
    std::ranges::set_difference(run, ran, std::inserter(names, names.end()));
  }
  const json& still_exempt = MemberOf(after, "exempt_guardrails");
  for (const json& name : MemberOf(before, "exempt_guardrails")) {
    if (name.is_string() && std::find(still_exempt.begin(), still_exempt.end(), name) == still_exempt.end()) {
      fields.insert("guardrails");
      names.insert(name.get<std::string>());
    }
  }
}

void AddWorkflow(const RowValues& values, v1::RowRisks& risks) {
  const std::string path = TextIn(values.after.empty() ? values.before : values.after, "user_path");
  std::set<std::string> fields;
  std::set<std::string> names;
  for (const json* const before : WorkflowsInEffect(values.before, path, values.related)) {
    for (const json* const after : WorkflowsInEffect(values.after, path, values.related)) {
      CompareWorkflows(*before, *after, fields, names);
    }
  }
  risks.mutable_fields()->Add(fields.begin(), fields.end());
  risks.mutable_names()->Add(names.begin(), names.end());
}

void AddCapacity(const v1::ChangedRow& row, const RowValues& values, v1::RowRisks& risks) {
  if (values.before.empty()) {
    risks.add_fields("models");
  }
  AddEditedFields(row, values, risks);
  for (const json* const capacity : {&values.before, &values.after}) {
    for (const json& pattern : MemberOf(*capacity, "models")) {
      risks.add_names(pattern.is_string() ? pattern.get<std::string>() : "*");
    }
  }
}

}  // namespace

bool RemovesModels(std::string_view kind, const json& before, const json& after) {
  if (MemberOf(before, "enabled") == false ||
      !IsOneOf(kind, {schema::kProvider, schema::kModel, schema::kModelOverride})) {
    return false;
  }
  if (MemberOf(after, "enabled") == false) {
    return true;
  }
  // A provider still serves a model whose entry has only described it.
  const std::string upstream = TextIn(before, "upstream_id");
  const bool renamed_model = kind == schema::kModel && !upstream.empty() && upstream != TextIn(before, "id");
  return after.empty() && !before.empty() && (kind == schema::kProvider || renamed_model);
}

void DescribeRisks(const RowValues& values, v1::ChangedRow& row) {
  const std::string& kind = row.kind();
  const bool is_created = row.action() == "created";
  if (values.before.empty() && values.after.empty()) {  // the values could not be read
    return;
  }

  v1::RowRisks risks;
  if (RemovesModels(kind, values.before, values.after)) {
    AddLosingAliases(row, values, risks);
  }
  if (!risks.names().empty()) {
    risks.add_fields("enabled");
  } else if (kind == schema::kWorkflowScope) {
    AddWorkflow(values, risks);
  } else if (kind == schema::kCapacity) {
    AddCapacity(row, values, risks);
  } else if (kind == schema::kPricing && is_created) {
    AddNewPrice(values, risks);
  } else if (kind == schema::kModel && is_created) {
    AddNewModel(row, values.after, risks);
  } else if (row.action() == "changed" && !row.has_disable() && (row.replaces_secret() || !row.fields().empty())) {
    AddEditedFields(row, values, risks);
  } else {
    return;
  }
  if (row.replaces_secret()) {
    risks.add_fields("credentials");
  }
  *row.mutable_risks() = std::move(risks);
}

}  // namespace aurora::changes
