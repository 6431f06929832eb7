// Segments: the parts of the request log's index, and which of them still describe the log.
// Source: docs/internals/request-log.md. Thread: that of the databases. Errors: those of SQLite.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "shared/sqlite/database.h"

namespace aurora::traffic {

// See usage_stamp in shared/schema/traffic_db.h.
struct Stamps {
  int64_t inserted = 0;
  int64_t updated = 0;
  int64_t deleted_id = 0;
};

struct Segment {
  int64_t id = 0;
  int64_t first_id = 0;
  int64_t last_id = 0;
  int64_t rows = 0;
  int64_t oldest_start_us = INT64_MAX;
  int64_t newest_start_us = 0;
  int64_t longest_us = 0;  // no row's id is further from its start

  // The rest compares the segment with the log as it is now.
  bool valid = false;            // the postings list all rows from first_id to last_id
  bool whole = false;            // none of its rows was deleted
  bool summed = false;           // no row has changed since the sessions were added up
  int64_t reach_id = INT64_MAX;  // the log has no row above last_id and up to this id
};

// In the order of their rows.
absl::StatusOr<std::vector<Segment>> ReadSegments(sqlite::Database& index, sqlite::Database& log);
// Those of the day of this row id.
absl::StatusOr<Stamps> ReadStamps(sqlite::Database& log, int64_t id);
// Inserts or updates the segment, as one that is not summed. A new one gets its id.
absl::Status WriteSegment(sqlite::Database& index, const Stamps& stamps, Segment* segment);
absl::Status DeleteSegment(sqlite::Database& index, const Segment& segment);

}  // namespace aurora::traffic
