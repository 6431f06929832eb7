#include "tools/aurora-ctl/traffic/budget_bills.h"

#include "shared/base/calendar_period.h"

namespace aurora::ctl {
namespace {

// "/team/*" stands for the requests on /team that name no person.
void AddToCoveringPaths(std::string path, int64_t cost, std::map<std::string, int64_t>& costs) {
  if (!path.starts_with('/')) {
    return;
  }
  costs[(path == "/" ? "" : path) + "/*"] += cost;
  for (; path.size() > 1; path.resize(path.rfind('/'))) {
    costs[path] += cost;
  }
  costs["/"] += cost;
}

}  // namespace

std::optional<int64_t> BudgetBills::Of(const v1::LimitState& budget) {
  const bool by_key = !budget.auth_key_id().empty();
  const auto [report, added] = reports_.try_emplace({budget.window(), by_key});
  std::optional<Costs>& costs = report->second;
  if (added) {
    costs = Read(budget.window(), by_key);
  }
  if (!costs.has_value()) {
    return std::nullopt;
  }
  return ((*costs)[by_key ? budget.auth_key_id() : budget.user_path()] + 999) / 1000;
}

std::optional<BudgetBills::Costs> BudgetBills::Read(const std::string& period, bool by_key) {
  const CalendarPeriod range = CalendarPeriodAt(period, now_s_);
  v1::GetUsageSummaryRequest request;
  request.mutable_since()->set_seconds(range.since_s);
  request.mutable_until()->set_seconds(range.until_s);
  request.set_group_by(by_key ? "auth_key" : "user_path");
  Costs costs;
  do {
    v1::GetUsageSummaryResponse page;
    if (const grpc::Status status = session_.Call(request, &page); !status.ok()) {
      session_.err << "aurora-ctl: the usage of this " << period << " is not shown: " << status.error_message() << "\n";
      return std::nullopt;
    }
    for (const v1::UsageGroup& group : page.groups()) {
      if (by_key) {
        costs[group.group()] += group.cost_nano_usd();
      } else {
        AddToCoveringPaths(group.group(), group.cost_nano_usd(), costs);
      }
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
