// LogEraser: carries out erasures in traffic.db, in short steps between the writes of usage.
// Source: docs/internals/erasure.md#on-a-node. Thread: that of the file's writer. Bounds: a step reads a few MiB.
// Errors: SQLite's, as Status. A batch that is damaged stays as it is.
// Always: the table `erasure` has each erasure from Add on, and calls it finished only when the file and its journal
// have nothing of it. After a restart, the unfinished ones begin again.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "shared/erasure/selection.h"
#include "shared/sqlite/database.h"
#include "shared/sqlite/scrubber.h"

namespace aurora::erasure {

class LogEraser {
 public:
  // `db` must outlive it.
  explicit LogEraser(sqlite::Database& db) : db_(db) {}

  // Call it first. These three run outside a transaction.
  absl::Status Load();
  absl::Status Add(const Selection& erasures);
  // Does nothing while all erasures are finished.
  absl::Status Step();

  // Call it after rows were changed for another reason.
  void OnRowsChanged() { scrubber_ = {}; }
  bool is_idle() const { return phase_ == Phase::kIdle; }
  // While it is true, old rows should wait for their deletion, which would make the scrubbing begin again.
  bool is_scrubbing() const { return phase_ == Phase::kScrubbing; }
  // The writer applies these to requests that end after their erasure.
  const Selection& all() const { return all_; }

 private:
  enum class Phase : uint8_t { kIdle, kTexts, kBatches, kUnpackedRows, kScrubbing };

  void Begin(Phase phase);
  // These return true once they have reached the end of their table.
  absl::StatusOr<bool> EraseSomeTexts();
  absl::StatusOr<bool> EraseSomeBatches();
  absl::StatusOr<bool> EraseSomeUnpackedRows();
  absl::Status Finish();

  sqlite::Database& db_;
  Selection all_;
  Selection unfinished_;
  Phase phase_ = Phase::kIdle;
  int64_t done_id_ = 0;  // The rows of the phase's table are done up to this one.
  sqlite::Scrubber scrubber_;
};

// For the control plane, which reads the same file.
absl::StatusOr<std::set<std::string>> ReadFinishedIds(sqlite::Database& db);

}  // namespace aurora::erasure
