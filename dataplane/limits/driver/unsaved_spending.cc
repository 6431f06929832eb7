#include "dataplane/limits/driver/unsaved_spending.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "dataplane/limits/config/limit_id.h"
#include "dataplane/limits/ledger/calendar.h"
#include "shared/base/status.h"
#include "shared/schema/traffic_db.h"

namespace aurora::limits {
namespace {

// A request without an attempt was not admitted. A limit counts the cost of each request in whole micro-USD.
constexpr std::string_view kSpentByHour =
    "SELECT auth_key_id, user_path, started_at_us / 3600000000 * 3600, COUNT(*), SUM(input_tokens + output_tokens), "
    "SUM((cost_nano_usd + 999) / 1000) FROM usage WHERE id > ?1 AND started_at_us > ?1 AND started_at_us <= ?2 "
    "AND attempts > 0 GROUP BY 1, 2, 3";

// "/a/b" is covered by "/a/b", "/a" and "/".
std::vector<std::string> ScopesOf(std::string_view key_id, std::string_view path) {
  std::vector<std::string> scopes = {"key:" + std::string(key_id)};
  while (path.starts_with('/')) {
    scopes.push_back("path:" + std::string(path));
    path = path == "/" ? "" : path.substr(0, std::max<size_t>(path.rfind('/'), 1));
  }
  return scopes;
}

}  // namespace

absl::StatusOr<Spending> SpentBetween(const std::string& traffic_path, int64_t after_us, int64_t until_us) {
  using model::LimitUnit;
  using model::LimitWindow;
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenTrafficForRead(traffic_path));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement rows, db.Prepare(kSpentByHour));
  rows.Bind(1, after_us).Bind(2, until_us);
  Spending spent;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, rows.Step());
    if (!more) {
      return spent;
    }
    for (const std::string& scope : ScopesOf(rows.Text(0), rows.Text(1))) {
      const auto add = [&](LimitUnit unit, LimitWindow window, int64_t units) {
        const quota::LimitId id = snapshot::LimitIdOf(scope, unit, window);
        spent[{id, quota::PeriodAt(quota::WindowOf(id), rows.Int64(2))}] += units;
      };
      add(LimitUnit::kRequests, LimitWindow::kDay, rows.Int64(3));
      add(LimitUnit::kTokens, LimitWindow::kDay, rows.Int64(4));
      for (const auto window : {LimitWindow::kHour, LimitWindow::kDay, LimitWindow::kWeek, LimitWindow::kMonth}) {
        add(LimitUnit::kMicroUsd, window, rows.Int64(5));
      }
    }
  }
}

}  // namespace aurora::limits
