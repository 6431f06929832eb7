#include "tools/aurora-ctl/traffic/budget_bills.h"

#include <vector>

#include "shared/base/lower_case.h"
#include "shared/time_zone/time_zone.h"

namespace aurora::ctl {
namespace {

// "/team/*" stands for the requests on /team that name no person.
std::vector<std::string> OwnersOfGroup(std::string name) {
  if (!name.starts_with('/')) {
    return {name};
  }
  std::vector<std::string> paths = {"/", (name == "/" ? "" : name) + "/*"};
  for (; name.size() > 1; name.resize(name.rfind('/'))) {
    paths.push_back(name);
  }
  return paths;
}

template <class Costs>
void AddBilledGroup(const v1::UsageGroup& group, Costs& costs) {
  const bool by_model = group.values_size() == 3;
  for (const std::string& owner : OwnersOfGroup(by_model ? group.values(0) : group.group())) {
    costs[owner][{by_model ? group.values(1) : "", by_model ? group.values(2) : ""}] += group.cost_nano_usd();
  }
}

}  // namespace

std::optional<int64_t> BudgetBills::Of(const v1::LimitState& budget) {
  const bool by_key = !budget.auth_key_id().empty();
  const bool by_model = !budget.model_budget().empty();
  const auto [report, added] = reports_.try_emplace({budget.window(), budget.time_zone(), by_key, by_model});
  std::optional<Costs>& costs = report->second;
  if (added) {
    costs = Read(budget, by_key, by_model);
  }
  if (!costs.has_value()) {
    return std::nullopt;
  }
  std::string owner = by_key ? budget.auth_key_id() : budget.user_path();
  // People are recorded in lower case. A budget that has counted nothing belongs to another team of that spelling.
  if (!by_key && (*costs)[owner].empty() && budget.used() > 0) {
    const size_t name = owner.rfind('/') + 1;
    owner = owner.substr(0, name) + Utf8ToLower(owner.substr(name));
  }

  std::vector<std::string> models(budget.models().begin(), budget.models().end());
  if (by_model) {
    models.append_range(provider::EntriesOfStoredModels(models, StoredModels()));
  }
  int64_t nano_usd = 0;
  for (const auto& [model, cost] : (*costs)[owner]) {
    nano_usd += !by_model || provider::AnyNamesModel(models, model.first, model.second) ? cost : 0;
  }
  return (nano_usd + 999) / 1000;
}

const std::vector<provider::StoredModel>& BudgetBills::StoredModels() {
  if (stored_models_.has_value()) {
    return *stored_models_;
  }
  std::vector<provider::StoredModel>& models = stored_models_.emplace();
  v1::ListModelsRequest request;
  request.set_page_size(1000);
  do {
    v1::ListModelsResponse page;
    if (const grpc::Status status = session_.Call(request, &page); !status.ok()) {
      session_.err << "aurora-ctl: the usage of stored models is not shown: " << status.error_message() << "\n";
      break;
    }
    for (const v1::Model& model : page.models()) {
      models.push_back({model.provider(), model.id(), model.upstream_id(), model.base_model()});
    }
    request.set_page_token(page.next_page_token());
  } while (!request.page_token().empty());
  return models;
}

std::optional<BudgetBills::Costs> BudgetBills::Read(const v1::LimitState& budget, bool by_key, bool by_model) {
  const std::string& period = budget.window();
  const CalendarPeriod range = tz::PeriodAt(period, tz::ZoneOfPeriod(period, budget.time_zone(), tz::kUtc), now_s_);
  v1::GetUsageSummaryRequest request;
  request.mutable_since()->set_seconds(range.since_s);
  request.mutable_until()->set_seconds(period == kTotalPeriod ? CalendarPeriodAt("month", now_s_).until_s
                                                              : range.until_s);
  request.set_group_by(std::string(by_key ? "auth_key" : "user_path") + (by_model ? ",provider,model" : ""));
  Costs costs;
  do {
    v1::GetUsageSummaryResponse page;
    if (const grpc::Status status = session_.Call(request, &page); !status.ok()) {
      session_.err << "aurora-ctl: the usage of this " << period << " is not shown: " << status.error_message() << "\n";
      return std::nullopt;
    }
    for (const v1::UsageGroup& group : page.groups()) {
      AddBilledGroup(group, costs);
    }
    for (const v1::NodePart& node : page.nodes()) {
      if (!node.error().empty() || (!node.silent().empty() && node.silent() != "it is no longer a member")) {
        absent_.insert(node.node_id());
      }
    }
    request.set_page_token(page.next_page_token());
  } while (!request.page_token().empty());
  return costs;
}

}  // namespace aurora::ctl
