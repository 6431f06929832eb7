#include "controlplane/admin/handlers/plans/spending.h"

#include <map>
#include <string>

#include "controlplane/policy/kinds/spending.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

// A key id, a user path, or "/team/*".
std::string BudgetHolder(const v1::ModelBudgetSpec& budget) {
  return budget.scope().substr(budget.scope().find(':') + 1);
}

}  // namespace

std::optional<v1::ModelBudgetSpec> BudgetIn(const RehearsedRow& row) {
  const std::string value = row.after.value.value_or(row.before.value.value_or(""));
  v1::ModelBudgetSpec budget;
  if (v1::BudgetSpec plain; row.kind == schema::kBudget && plain.ParseFromString(value)) {
    budget.set_scope(plain.scope());
    budget.set_period(plain.period());
    budget.set_time_zone(plain.time_zone());
    return budget;
  }
  return row.kind == schema::kModelBudget && budget.ParseFromString(value) ? std::optional(budget) : std::nullopt;
}

v1::GetUsageSummaryRequest SpendingQuery(const v1::ModelBudgetSpec& budget, tz::Zone default_zone, int64_t unix_s) {
  const std::string holder = BudgetHolder(budget);
  const bool each_child = holder.ends_with("/*");
  const auto [since_s, until_s] = kinds::PeriodOfBudget(budget, default_zone, unix_s);
  v1::GetUsageSummaryRequest query;
  query.mutable_since()->set_seconds(since_s);
  if (until_s != kEndOfTimeS) {
    query.mutable_until()->set_seconds(until_s);
  }
  query.set_group_by(each_child ? "provider,model,user_path" : "provider,model");
  query.set_sort("-cost_nano_usd");
  if (budget.scope().starts_with("key:")) {
    query.mutable_filter()->set_auth_key_id(holder);
  } else {
    query.mutable_filter()->set_user_path(holder.substr(0, holder.size() - (each_child ? 2 : 0)));
  }
  return query;
}

std::vector<provider::StoredModel> ReadStoredModels(store::Reader& reader) {
  std::vector<provider::StoredModel> models;
  for (std::string after;;) {
    const auto page = reader.List(schema::kModel, after, store::kListMax);
    if (!page.ok() || page->empty()) {
      return models;
    }
    for (const store::Entry& entry : *page) {
      if (v1::ModelSpec spec; spec.ParseFromString(entry.resolved.value_or(""))) {
        models.push_back({spec.provider(), spec.id(), spec.upstream_id(), spec.base_model()});
      }
    }
    after = page->back().id;
  }
}

void AddSpending(const v1::ModelBudgetSpec& budget, std::span<const provider::StoredModel> stored,
                 const v1::GetUsageSummaryResponse& usage, v1::ReplayRequest& out) {
  std::vector<std::string> models(budget.models().begin(), budget.models().end());
  models.append_range(provider::EntriesOfStoredModels(models, stored));

  const std::string holder = BudgetHolder(budget);
  std::map<std::string, int64_t> by_owner;
  for (const v1::UsageGroup& group : usage.groups()) {
    if (models.empty() || provider::AnyNamesModel(models, group.values(0), group.values(1))) {
      // Each child of /team has its own instance of the budget of "/team/*".
      const std::string& path = group.values_size() > 2 ? group.values(2) : holder;
      by_owner[path.size() < holder.size() ? holder : path.substr(0, path.find('/', holder.size()))] +=
          group.cost_nano_usd();
    }
  }
  for (const auto& [owner, nano_usd] : by_owner) {
    v1::ReplayRequest::Spending& spent = *out.add_spending();
    spent.set_owner(owner);
    spent.set_period(kinds::NameOfPeriod(budget.period()));
    spent.set_model_budget(budget.name());
    spent.set_nano_usd(nano_usd);
  }
}

}  // namespace aurora::admin
