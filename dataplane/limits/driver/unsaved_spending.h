// What a data plane that was killed had spent after it last saved its totals. The usage rows are written far more often
// than the totals, so they still show it. Source: shared/schema/traffic_db.h. Thread: any. Errors: SQLite's.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "dataplane/limits/ledger/types.h"

namespace aurora::limits {

struct Spent {
  int64_t units = 0;
  quota::LimitId default_limit = 0;  // the one of which this limit may be an instance; 0: none
};
// By limit and period.
using Spending = std::map<std::pair<quota::LimitId, uint32_t>, Spent>;

// Adds a cost to each budget that could cover requests of this key and path, whether or not that budget exists.
void AddToBudgets(std::string_view key_id, std::string_view path, int64_t unix_s, int64_t micro_usd, Spending& spent);

// Of the requests that began between these times, in microseconds since 1970. It has an entry for each calendar limit
// that could cover them, whether or not that limit exists.
absl::StatusOr<Spending> SpentBetween(const std::string& traffic_path, int64_t after_us, int64_t until_us);

}  // namespace aurora::limits
