// What workflows with `audit` keep of requests, in traffic.db. Source: shared/schema/traffic_db.h.
// Thread: that of the file. Bounds: the caller's limits of age and size. Errors: SQLite's, as Status.
#pragma once

#include <cstdint>
#include <deque>

#include "absl/status/statusor.h"
#include "dataplane/base/types/kept_text.h"
#include "shared/sqlite/database.h"

namespace aurora::metering {

// Runs inside the caller's transaction.
absl::Status AddTexts(sqlite::Database& db, const std::deque<model::KeptText>& texts);
// Deletes texts from before this time, and the oldest ones above `bytes_max`. Returns the size of those that stay.
absl::StatusOr<uint64_t> TrimTexts(sqlite::Database& db, int64_t before_us, uint64_t bytes_max);

}  // namespace aurora::metering
