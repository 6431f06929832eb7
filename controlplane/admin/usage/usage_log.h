// UsageLog: reads the usage rows of traffic.db, which the data plane writes. Thread: one at a time.
// Errors: those of SQLite. A missing file is an empty log.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "controlplane/admin/sums/cells.h"
#include "controlplane/admin/sums/intervals.h"
#include "shared/base/time.h"
#include "shared/schema/usage_attempts.h"
#include "shared/schema/usage_table.h"
#include "shared/sqlite/database.h"

namespace aurora::traffic {

// Queries whose cost the user determines end with DeadlineExceeded after this time.
inline constexpr Duration kQueryWithin = Duration::Seconds(5);

class UsageLog {
 public:
  static absl::StatusOr<UsageLog> Open(const std::string& path, std::optional<Duration> time_limit);

  // The id of the oldest row; 0: there is none.
  absl::StatusOr<int64_t> FirstId(sums::Interval within = {0, INT64_MAX});
  // `text`: as in schema::ForEachUsageRow.
  absl::Status ForEach(sums::Interval ids, bool newest_first, schema::UsageVisitor visit, std::string_view text = {});
  // Null if there is no file.
  sqlite::Database* db() { return db_.has_value() ? &*db_ : nullptr; }

 private:
  std::optional<sqlite::Database> db_;
};

// A text that each row has which matches the filter and the session. It may be empty, and points into the arguments.
std::string_view TextOfMatches(const sums::Filter& filter, std::string_view session);
// It names the row in the whole cluster.
inline constexpr char kLogIdSeparator = '@';
inline std::string LogIdOf(const schema::UsageRow& row) {
  return std::to_string(row.id) + kLogIdSeparator + std::string(row.node_id);
}
// The time from the start of the request to its id.
int64_t LengthUs(const schema::UsageRow& row);
bool IsFailed(const schema::UsageRow& row);
// By a limit, a budget, a guardrail or the key's rules.
bool IsRejected(const schema::UsageRow& row);
bool IsProviderError(const schema::UsageRow& row, const std::vector<schema::UsageAttempt>& attempts);
// The cell in which the request counts.
sums::Cell CellOf(const schema::UsageRow& row);

// Adds usage rows to cells. An earlier attempt counts in the cell of its own provider and model.
class RowAdder {
 public:
  RowAdder(const sums::Filter& filter, sums::Cells* cells) : filter_(filter), cells_(cells) {}
  void Add(const schema::UsageRow& row);
  // Only if it belongs to a session, and to `wanted` unless that is empty. See sums::Grouping::by_session.
  void AddBySession(schema::UsageRow row, std::string_view wanted);
  // See sums::Grouping::by_address.
  void AddByAddress(schema::UsageRow row);

 private:
  const sums::Filter filter_;
  sums::Cells* const cells_;
  std::vector<schema::UsageAttempt> attempts_;
};

}  // namespace aurora::traffic
