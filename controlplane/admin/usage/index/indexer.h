// Indexer: brings traffic_index.db up to date with the request log, which it only reads.
// Source: docs/internals/request-log.md#the-index. Thread: one at a time. Bounds: a step handles at most one segment.
// Errors: those of SQLite; ResourceExhausted if the disk is nearly full. A damaged index is deleted and built again.
// Always: a step is one transaction, so a killed process leaves a correct index.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"

namespace aurora::traffic {

struct IndexOptions {
  std::string traffic_path;
  int64_t min_free_bytes = 0;
  // A query may scan a segment at each end of its time range, and seeks once in each of the others.
  int64_t segment_rows = 200'000;
  int64_t step_rows = 32'768;
};

// What the steps have seen of repricings and erasures.
struct Rewrites {
  std::optional<int64_t> stamp;
  std::optional<int64_t> changed_ms;
  bool is_under_way = false;
};

// Takes one step. False: there is more to do.
// It is called every 10 s. The newest batches wait until they have 1024 rows, or traffic pauses for a minute. Repricing
// makes it add up a day's sessions again. A segment is rebuilt if a batch was inserted out of order, its last batch is
// gone, or traffic.db was replaced.
// With `rewrites`, it builds nothing until old rows have not changed for two seconds, because each change would undo
// that work. It still deletes the segments that are outdated.
absl::StatusOr<bool> UpdateIndex(const IndexOptions& options, int64_t now_ms, Rewrites* rewrites = nullptr);

}  // namespace aurora::traffic
