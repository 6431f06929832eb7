#include "controlplane/admin/handlers/retirements/uses.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controlplane/admin/sums/grouping.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/store/values.h"
#include "shared/base/model_pattern.h"
#include "shared/base/status.h"
#include "shared/fields/stored_form.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

struct NamedModel {
  std::string field;
  std::string name;  // "provider/model" or "model"
  std::string role = {};
};
using NamedModels = std::vector<NamedModel>;

template <class Names>
void AddEachName(const std::string& field, const Names& names, const std::string& role, NamedModels& out) {
  for (int i = 0; i < names.size(); ++i) {
    out.push_back({kinds::Indexed(field, i), names.Get(i), role});
  }
}

// `holder`: an alias or one of its rules. A target with the weight 0 gets no requests.
template <class Holder>
void AddNamesOfTargets(const std::string& prefix, const Holder& holder, NamedModels& out) {
  const auto is_idle = [](const v1::AliasTarget& target) { return target.has_weight() && target.weight() == 0; };
  uint32_t first_order = UINT32_MAX;
  for (const v1::AliasTarget& target : holder.targets()) {
    first_order = is_idle(target) ? first_order : std::min(first_order, target.order());
  }
  for (int i = 0; i < holder.targets_size(); ++i) {
    if (const v1::AliasTarget& target = holder.targets(i); !is_idle(target)) {
      out.push_back({prefix + kinds::Indexed("targets", i) + ".model", target.model(),
                     target.order() == first_order ? "target" : "fallback"});
    }
  }
  AddEachName(prefix + "context_window_fallbacks", holder.context_window_fallbacks(), "fallback", out);
  AddEachName(prefix + "content_policy_fallbacks", holder.content_policy_fallbacks(), "fallback", out);
  out.push_back({prefix + "search_model", holder.search_model(), "search model"});
}

template <class Spec>
Spec SpecOrEmpty(std::string_view kind, std::string_view value) {
  Spec spec;
  return spec.ParseFromString(fields::FromStoredForm(kind, value)) ? spec : Spec();
}

NamedModels ModelsNamedIn(std::string_view kind, std::string_view value) {
  NamedModels out;
  if (kind == schema::kAlias) {
    const auto alias = SpecOrEmpty<v1::AliasSpec>(kind, value);
    AddNamesOfTargets("", alias, out);
    for (int i = 0; i < alias.rules_size(); ++i) {
      AddNamesOfTargets(kinds::Indexed("rules", i) + ".", alias.rules(i), out);
    }
  } else if (kind == schema::kGuardrail) {
    const auto guardrail = SpecOrEmpty<v1::GuardrailSpec>(kind, value);
    const std::string name =
        guardrail.llm_judge().model() + guardrail.llama_guard().model() + guardrail.openai_moderation().model();
    out.push_back({"config.model", guardrail.enabled() ? name : "", "judge"});
  } else if (kind == schema::kModel) {
    const auto model = SpecOrEmpty<v1::ModelSpec>(kind, value);
    out.push_back({"id", model.enabled() ? model.provider() + "/" + model.id() : ""});
  } else if (kind == schema::kProvider) {
    const auto provider = SpecOrEmpty<v1::ProviderSpec>(kind, value);
    for (int i = 0; i < provider.models_size(); ++i) {
      out.push_back({kinds::Indexed("models", i), provider.name() + "/" + provider.models(i)});
    }
  } else if (kind == schema::kAuthKey) {
    AddEachName("allowed_models", SpecOrEmpty<v1::AuthKeyResolved>(kind, value).spec().allowed_models().values(), "",
                out);
  } else if (kind == schema::kTeam) {
    AddEachName("allowed_models", SpecOrEmpty<v1::TeamSpec>(kind, value).allowed_models().values(), "", out);
  }
  std::erase_if(out, [](const NamedModel& one) { return one.name.empty(); });
  return out;
}

// The day of the retirement counts as within the span.
int64_t EndOfDays(int64_t now_s, int32_t days) {
  return sums::StartOf(sums::TimeUnit::kDay, now_s) + (days + 1) * sums::kDayS;
}

v1::RetiringModel MessageOfRetirement(const Retirement& retirement, int64_t now_s) {
  v1::RetiringModel model;
  model.set_id(retirement.id);
  model.mutable_retires_at()->set_seconds(retirement.at_s);
  model.set_days_left(static_cast<int32_t>(retirement.at_s / sums::kDayS - now_s / sums::kDayS));
  model.set_successor(retirement.successor);
  model.set_source(retirement.from_provider ? "provider" : "catalog");
  return model;
}

void AddUse(std::string_view kind, std::string_view id, const std::string& role, v1::RetiringModel& model) {
  const auto is_same = [&](const v1::ModelUse& use) {
    return use.kind() == kind && use.name() == id && use.role() == role;
  };
  if (std::ranges::none_of(model.uses(), is_same)) {
    v1::ModelUse& use = *model.add_uses();
    use.set_kind(std::string(kind));
    use.set_name(std::string(id));
    use.set_role(role);
  }
}

// A target with a * stands for the models into which it has turned the names that clients send.
std::vector<std::string> NamesOfTarget(const KnownPolicy& policy, std::string_view alias, const std::string& target,
                                       const RetiringQuery& query) {
  if (!target.ends_with('*')) {
    return {target};
  }
  std::vector<std::string> names;
  for (const std::string& requested : query.requested_aliases) {
    if (requested.starts_with(WithoutStar(alias)) && !policy.aliases.contains(requested)) {
      names.push_back(std::string(WithoutStar(target)).append(requested, WithoutStar(alias).size()));
    }
  }
  return names;
}

std::vector<std::string> AllModelNames(const KnownPolicy& policy) {
  std::vector<std::string> names;
  for (const auto& [provider, known] : policy.providers) {
    for (const std::string& model : known.models) {
      names.push_back(absl::StrCat(provider, "/", model));
    }
  }
  for (const auto& [id, enabled] : policy.models) {
    names.push_back(id);
  }
  return names;
}

}  // namespace

std::string DescribeRetirement(const v1::RetiringModel& model) {
  const int32_t days = model.days_left();
  const std::string when = days > 1 ? absl::StrCat(", in ", days, " days") : days == 1 ? ", tomorrow" : ", today";
  return absl::StrCat(model.id(), days < 0 ? " retired on " : " retires on ",
                      sums::TimeLabel(sums::TimeUnit::kDay, model.retires_at().seconds()), days < 0 ? "" : when,
                      model.successor().empty() ? "" : "; its successor is ", model.successor());
}

std::vector<std::string> RetirementWarnings(RetirementDates& dates, const KnownPolicy& policy, std::string_view kind,
                                            std::string_view value, int64_t now_s) {
  std::vector<std::string> warnings;
  for (const NamedModel& named : ModelsNamedIn(kind, value)) {
    // In the rules of a key, the name of an alias means that alias.
    if (named.role.empty() && named.field.starts_with("allowed") && policy.aliases.contains(named.name)) {
      continue;
    }
    for (const Retirement& retirement : dates.Of(policy, named.name, EndOfDays(now_s, kRetirementListedDays))) {
      warnings.push_back(named.field + ": " + DescribeRetirement(MessageOfRetirement(retirement, now_s)));
    }
  }
  return warnings;
}

absl::StatusOr<v1::ListRetiringModelsResponse> FindRetiringModels(RetirementDates& dates, const KnownPolicy& policy,
                                                                  store::Reader& reader, const RetiringQuery& query,
                                                                  int64_t now_s) {
  std::map<std::pair<int64_t, std::string>, v1::RetiringModel> by_date;
  const auto for_each_of = [&](const std::string& name, const auto& visit) {
    for (const Retirement& one : dates.Of(policy, name, EndOfDays(now_s, query.days))) {
      visit(by_date.try_emplace({one.at_s, one.id}, MessageOfRetirement(one, now_s)).first->second);
    }
  };

  for (const std::string_view kind : {schema::kAlias, schema::kGuardrail}) {
    AURORA_RETURN_IF_ERROR(store::VisitAllValues(reader, kind, [&](std::string_view id, std::string_view value) {
      for (const NamedModel& named : ModelsNamedIn(kind, value)) {
        for (const std::string& name : NamesOfTarget(policy, id, named.name, query)) {
          for_each_of(name, [&](v1::RetiringModel& model) { AddUse(kind, id, named.role, model); });
        }
      }
      return true;
    }));
  }
  std::vector<std::string> names = query.all ? AllModelNames(policy) : std::vector<std::string>();
  names.insert(names.end(), query.called.begin(), query.called.end());
  for (const std::string& name : names) {
    for_each_of(name, [](const v1::RetiringModel& /*model*/) {});
  }

  v1::ListRetiringModelsResponse out;
  for (auto& [order, model] : by_date) {
    *out.add_models() = std::move(model);
  }
  return out;
}

}  // namespace aurora::admin
