#include "shared/schema/usage_runs.h"

#include <algorithm>
#include <string>

#include "shared/base/status.h"

namespace aurora::schema {

int64_t IdBeforeUsageRun(int64_t last_id, int64_t now_us) {
  constexpr int64_t kMinuteUs = 60'000'000;
  const int64_t ahead_us = last_id - now_us;
  if (ahead_us < kMinuteUs) {
    return last_id;
  }
  const int64_t least = std::min(ahead_us / 8, 5 * kMinuteUs);
  return last_id + least + now_us % least;
}

absl::Status BeginUsageRun(sqlite::Database& db, int64_t first_id) {
  AURORA_RETURN_IF_ERROR(
      db.Execute("DELETE FROM usage_run WHERE first_id < (SELECT first_id FROM usage_batch ORDER BY last_id LIMIT 1)"));
  return db.Execute("INSERT OR IGNORE INTO usage_run VALUES (" + std::to_string(first_id) + ")");
}

absl::StatusOr<int64_t> NextUsageRun(sqlite::Database& db, int64_t id) {
  const std::string query = "SELECT COALESCE(MIN(first_id), 0) FROM usage_run WHERE first_id > " + std::to_string(id);
  AURORA_ASSIGN_OR_RETURN(const int64_t next, db.QueryInt64(query));
  return next == 0 ? INT64_MAX : next;
}

}  // namespace aurora::schema
