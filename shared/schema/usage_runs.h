// The table usage_run of traffic.db, which has the first usage id that each run of the data plane has written. Rows may
// be missing just before such an id, because the disk may have been restored from a snapshot.
// Source: docs/internals/usage-totals.md#old-snapshots. Thread: the database's. Errors: those of SQLite.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "shared/sqlite/database.h"

namespace aurora::schema {

// Returns the id after which a run begins, given the newest id on the disk. Ids follow the clock, so a run never uses
// those of lost rows. After a clock that was ahead they only count up, and a run therefore skips a varying number.
int64_t IdBeforeUsageRun(int64_t last_id, int64_t now_us);

// Call this before the first row is inserted. It also forgets the runs that began before the oldest row.
absl::Status BeginUsageRun(sqlite::Database& db, int64_t first_id);

// Returns the first id of the earliest run that began after `id`, or INT64_MAX.
absl::StatusOr<int64_t> NextUsageRun(sqlite::Database& db, int64_t id);

}  // namespace aurora::schema
