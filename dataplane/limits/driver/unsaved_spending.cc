#include "dataplane/limits/driver/unsaved_spending.h"

#include <algorithm>
#include <format>
#include <string_view>
#include <vector>

#include "dataplane/limits/admission/budgets.h"
#include "dataplane/limits/config/limit_id.h"
#include "dataplane/limits/ledger/adjustments.h"
#include "dataplane/limits/ledger/calendar.h"
#include "shared/base/status.h"
#include "shared/log/log.h"
#include "shared/schema/traffic_db.h"

namespace aurora::limits {
namespace {

std::string SpentByQuarterHourSql() {
  return std::format(
      "SELECT auth_key_id, user_path, started_at_us / 900000000 * 900, {}, provider, model FROM usage "
      "WHERE id > ?1 AND started_at_us > ?1 AND started_at_us <= ?2 AND {} GROUP BY 1, 2, 3, 7, 8",
      kCountedSums, kCountedRows);
}

struct CoveringScope {
  std::string own;
  std::string of_default = {};  // "": it can be no instance
};

std::string DefaultScopeBelow(std::string_view path) {
  return path.empty() ? "" : "path:" + std::string(path == "/" ? "" : path) + std::string(model::kEachChild);
}

// As model::ForEachCovering, for all limits that could exist.
std::vector<CoveringScope> ScopesOf(std::string_view key_id, std::string_view path) {
  path = path.empty() ? "/" : path;
  std::vector<CoveringScope> scopes = {{"key:" + std::string(key_id)}, {DefaultScopeBelow(path)}};
  for (; !path.empty(); path = model::ParentPath(path)) {
    scopes.push_back({"path:" + std::string(path), DefaultScopeBelow(model::ParentPath(path))});
  }
  return scopes;
}

void AddToLimit(const CoveringScope& scope, model::LimitUnit unit, model::LimitWindow window, int64_t unix_s,
                int64_t units, Spending& spent) {
  const quota::LimitId id = snapshot::LimitIdOf(scope.own, unit, window);
  Spent& of_limit = spent[{id, quota::PeriodAt(quota::ScheduleOf(id), unix_s)}];
  of_limit.units += units;
  of_limit.default_limit = scope.of_default.empty() ? 0 : snapshot::LimitIdOf(scope.of_default, unit, window);
}

}  // namespace

void AddToDailyLimits(std::string_view key_id, std::string_view path, int64_t unix_s, DailyUse use, Spending& spent) {
  for (const CoveringScope& scope : ScopesOf(key_id, path)) {
    AddToLimit(scope, model::LimitUnit::kRequests, model::LimitWindow::kDay, unix_s, use.requests, spent);
    AddToLimit(scope, model::LimitUnit::kTokens, model::LimitWindow::kDay, unix_s, use.tokens, spent);
  }
}

void AddToBudgets(std::string_view key_id, std::string_view path, int64_t unix_s, int64_t micro_usd, Spending& spent) {
  using model::LimitWindow;
  for (const CoveringScope& scope : ScopesOf(key_id, path)) {
    for (const auto window :
         {LimitWindow::kHour, LimitWindow::kDay, LimitWindow::kWeek, LimitWindow::kMonth, LimitWindow::kTotal}) {
      AddToLimit(scope, model::LimitUnit::kMicroUsd, window, unix_s, micro_usd, spent);
    }
  }
}

void AddToStoredBudgets(const model::SharedLimits& shared, const CostChange& cost, Spending& spent) {
  const std::string_view spelled = model::PathOfOwnLimits(shared, cost.user_path);
  const auto add = [&](const model::CountedLimit& limit, std::string_view child) {
    const bool respelled = spelled != cost.user_path && limit.path != nullptr && *limit.path == spelled;
    const bool id_needs_policy = respelled || !limit.model_budget().empty() || limit.zone != tz::kUtc;
    if (limit.unit == model::LimitUnit::kMicroUsd && id_needs_policy &&
        charges::CountsModel(limit, cost.provider, cost.model)) {
      const quota::LimitId id = child.empty() ? limit.id : snapshot::InstanceIdOf(limit, child);
      Spent& of_limit = spent[{id, quota::PeriodAt(quota::ScheduleOf(id), cost.began_s)}];
      of_limit = {of_limit.units + cost.micro_usd, limit.id};
    }
  };
  charges::ForEachShared(shared, cost.key_id, cost.user_path, add);
}

// A base that has grown since the save may hold the same rows. If it does not, the next pass adds them.
int64_t UnsavedSpending::TotalOf(const Spending::key_type& limit, int64_t base) const {
  const auto units_in = [&limit](const Spending& spending) {
    const auto found = spending.find(limit);
    return found == spending.end() ? 0 : found->second.units;
  };
  const int64_t grown = std::max<int64_t>(base - units_in(bases), 0);
  return units_in(saved) + std::max<int64_t>(units_in(unsaved) - grown, 0);
}

static absl::StatusOr<UnsavedSpending> SpentAfter(const std::string& traffic_path, int64_t after_us) {
  constexpr Duration kRebuildSpan = Duration::Seconds(30);  // three times the interval of saves
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenTrafficForRead(traffic_path));

  // An idle node does not save, so the next save was due only after the first rows that follow the last one.
  const std::string first_rows =
      std::format("SELECT coalesce(min(last_id), {0}) FROM usage_batch WHERE last_id > {0}", after_us);
  const int64_t until_us = db.QueryInt64(first_rows).value_or(after_us) + kRebuildSpan.micros();

  AURORA_ASSIGN_OR_RETURN(sqlite::Statement rows, db.Prepare(SpentByQuarterHourSql()));
  rows.Bind(1, after_us).Bind(2, until_us);
  UnsavedSpending all;
  Spending& spent = all.unsaved;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, rows.Step());
    if (!more) {
      return all;
    }
    AddToDailyLimits(rows.Text(0), rows.Text(1), rows.Int64(2), {rows.Int64(3), rows.Int64(4)}, spent);
    AddToBudgets(rows.Text(0), rows.Text(1), rows.Int64(2), rows.Int64(5), spent);
    all.costs.push_back({std::string(rows.Text(0)), std::string(rows.Text(1)), rows.Int64(2), rows.Int64(5),
                         std::string(rows.Text(6)), std::string(rows.Text(7))});
  }
}

UnsavedSpending FindUnsaved(const std::string& traffic_path, int64_t after_us, quota::NodeId own,
                            std::span<const quota::Total> saved) {
  if (after_us == 0 || traffic_path.empty()) {
    return {};
  }
  absl::StatusOr<UnsavedSpending> spent = SpentAfter(traffic_path, after_us);
  if (!spent.ok()) {
    log::Warn("cannot recover limit usage from just before the restart", {{"why", Std(spent.status().message())}});
    return {};
  }
  for (const quota::Total& total : saved) {
    if (total.node == own) {
      spent->saved[{total.limit, total.period}].units += total.units;
    } else if (total.node == quota::kBase) {
      spent->bases[{total.limit, total.period}].units = quota::AdjustmentIn(total.version);
    }
  }
  return *std::move(spent);
}

}  // namespace aurora::limits
