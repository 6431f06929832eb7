#include "dataplane/limits/driver/lost_counters.h"

#include <algorithm>
#include <filesystem>
#include <format>
#include <string_view>

#include "dataplane/limits/admission/budgets.h"
#include "dataplane/limits/config/limit_id.h"
#include "dataplane/limits/driver/budget_statements.h"
#include "dataplane/limits/ledger/calendar.h"
#include "dataplane/limits/ledger/reconcile.h"
#include "shared/base/status.h"
#include "shared/crypto/random.h"
#include "shared/log/log.h"
#include "shared/schema/traffic_db.h"

namespace aurora::limits {
namespace {

// A cell of this limit tells a hub that the counters of the others come from their own rows, and so lack its requests.
constexpr quota::LimitId kRebuiltTodayId = quota::MakeLimitId(0x7265'6275'696c'7400, quota::Window::kDay);
constexpr quota::NodeId kRebuiltOwner = 1;

// A group lies in one period of each window in UTC, and counts at the time of its first request. So a budget in another
// zone may lack a group, which the next pass adds.
std::string SpentByPeriodSql() {
  return std::format(
      "SELECT auth_key_id, user_path, provider, model, MIN(started_at_us) / 1000000, {} FROM usage "
      "WHERE started_at_us < ?1 AND {} GROUP BY 1, 2, 3, 4, "
      "started_at_us >= ?2, started_at_us >= ?3, started_at_us >= ?4, started_at_us >= ?5",
      kCountedSums, kCountedRows);
}

void AddToCoveringBudgets(const model::Snapshot& snapshot, const CostChange& cost, Spending& spent) {
  if (snapshot.shared_limits == nullptr || IsExempt(snapshot, cost.user_path, cost.provider, cost.model)) {
    return;
  }
  const auto add = [&](const model::CountedLimit& limit, std::string_view child) {
    if (limit.unit == model::LimitUnit::kMicroUsd && charges::CountsModel(limit, cost.provider, cost.model)) {
      const quota::LimitId id = child.empty() ? limit.id : snapshot::InstanceIdOf(limit, child);
      Spent& of_limit = spent[{id, quota::PeriodAt(quota::ScheduleOf(id), cost.began_s)}];
      of_limit = {of_limit.units + cost.micro_usd, limit.id};
    }
  };
  charges::ForEachShared(*snapshot.shared_limits, cost.key_id, cost.user_path, add);
}

std::vector<quota::LimitId> IdsOfBudgets(const model::SharedLimits& shared) {
  std::vector<quota::LimitId> ids;
  for (const auto* table : {&shared.by_key, &shared.by_path}) {
    for (const auto& [owner, limits] : *table) {
      for (const model::CountedLimit& limit : limits) {
        if (limit.unit == model::LimitUnit::kMicroUsd) {
          ids.push_back(limit.id);
        }
      }
    }
  }
  return ids;
}

absl::StatusOr<LostCounters> ReadLostCounters(const std::string& traffic_path, const model::Snapshot& snapshot,
                                              int64_t until_us) {
  using quota::Window;
  constexpr int64_t kMicros = 1'000'000;
  const auto start_of = [until_us](Window window) {
    return quota::PeriodStart(window, quota::PeriodAt(window, until_us / kMicros));
  };
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenTrafficForRead(traffic_path));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement rows, db.Prepare(SpentByPeriodSql()));
  int parameter = 1;
  rows.Bind(parameter, until_us);
  for (const Window window : {Window::kHour, Window::kDay, Window::kWeek, Window::kMonth}) {
    rows.Bind(++parameter, start_of(window) * kMicros);
  }

  LostCounters lost;
  for (bool any = false;; any = true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, rows.Step());
    if (!more) {
      if (any && snapshot.shared_limits != nullptr) {
        lost.budgets = IdsOfBudgets(*snapshot.shared_limits);
      }
      return lost;
    }
    const CostChange cost{std::string(rows.Text(0)), std::string(rows.Text(1)), rows.Int64(4), rows.Int64(7),
                          std::string(rows.Text(2)), std::string(rows.Text(3))};
    AddToCoveringBudgets(snapshot, cost, lost.spent);
    if (cost.began_s >= start_of(Window::kDay)) {
      AddToDailyLimits(cost.key_id, cost.user_path, cost.began_s, {rows.Int64(5), rows.Int64(6)}, lost.spent);
    }
  }
}

}  // namespace

LostCounters FindLostCounters(const std::string& traffic_path, const model::Snapshot& snapshot, int64_t until_us) {
  if (std::error_code error; !std::filesystem::exists(traffic_path, error)) {
    return {};
  }
  absl::StatusOr<LostCounters> lost = ReadLostCounters(traffic_path, snapshot, until_us);
  if (!lost.ok()) {
    log::Warn("cannot rebuild the limit counters from the usage", {{"why", Std(lost.status().message())}});
    return {};
  }
  return *std::move(lost);
}

bool RestoreLostCounters(quota::Keeper& keeper, const quota::Moment& now, const LostCounters& lost) {
  if (keeper.counts().active > 0 && !keeper.TotalOf(kRebuiltTodayId, kRebuiltOwner).has_value()) {
    return false;
  }
  const quota::Total rebuilt{kRebuiltTodayId, keeper.BalanceOf(now, kRebuiltTodayId).period, kRebuiltOwner, 0, 1};
  keeper.Merge(now, {&rebuilt, 1});

  std::vector<quota::Total> totals;
  for (const auto& [key, spent] : lost.spent) {
    const auto [limit, period] = key;
    const bool exists = keeper.PlaceOfNamed(limit).has_value() || keeper.PlaceOfNamed(spent.default_limit).has_value();
    if (exists && !keeper.TotalOf(limit, quota::kEarlier).has_value()) {
      totals.push_back({.limit = limit, .period = period, .units = spent.units});
    }
  }
  keeper.RaiseEarlier(now, totals);

  // Passes add the usage whose rows have expired or are on other nodes. After a repricing they cover all open budgets.
  for (const quota::LimitId budget : lost.budgets) {
    quota::OpenBudget(keeper, now, budget);
  }
  quota::CountRepricing(keeper, now, crypto::RandomU64());
  return true;
}

}  // namespace aurora::limits
