// Imports usage_totals.db, the hourly sums of other nodes that version 0.2.0 has stored, into folded blocks.
// Source: shared/schema/totals_db.h. Thread: that of the blocks. Errors: those of SQLite and of Blocks.
// Always: an hour of which the blocks have rows is skipped, so an import that was interrupted can be repeated.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "controlplane/admin/usage/blocks.h"

namespace aurora::traffic {

struct HourlyTotalsImport {
  std::string path;
  std::string own_uid;  // The request log has the usage of this disk.
  // Members send exact sums of their logs. So their totals are imported only if they were last heard before this time.
  NodeIds members;
  int64_t heard_before_ms = 0;
};

// Deletes the file once nothing is left in it. Does nothing if there is none.
absl::Status ImportHourlyTotals(const HourlyTotalsImport& import, Blocks& blocks, int64_t now_ms);

}  // namespace aurora::traffic
