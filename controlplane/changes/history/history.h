// History: the records of recent changes, in the table change_record of aurora.db.
// Source: docs/internals/change-history.md#records. Thread: that of the database. Errors: those of SQLite.
// Always: what a record erases is erased whichever of the two records arrives first.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "aurora/v1/changes.pb.h"
#include "shared/sqlite/database.h"

namespace aurora::changes {

inline constexpr int64_t kHistoryDays = 7;
inline constexpr int64_t kRecordsMax = 10'000;
inline constexpr int64_t kHistoryBytesMax = 32 << 20;
inline constexpr size_t kRecordBytesMax = 900'000;  // it must fit into a frame between nodes

// Drops the largest earlier values, and then rows, until the record has at most kRecordBytesMax.
void FitRecord(v1::ChangeRecord& record);
// Drops the earlier values that hold a secret. Call it before the record goes to the bucket.
void LeaveOutSecrets(v1::ChangeRecord& record);

std::string AuthorOf(std::string_view actor, std::string_view token_id);

class History {
 public:
  // Empty members choose all.
  struct Filter {
    std::string id_prefix = {};
    std::string author = {};
    std::string undoes = {};
    bool automatic = false;
    int64_t since_ms = 0;
    int64_t before_ms = INT64_MAX;  // only earlier records, and those of this time with a smaller id
    std::string before_id = {};
  };
  using Visit = std::function<bool(v1::ChangeRecord&)>;  // returns false to stop

  explicit History(sqlite::Database& db) : db_(db) {}

  // Does nothing if the record is known, unless it restores earlier values that the bucket had left out.
  absl::Status Add(v1::ChangeRecord record);
  // Deletes the oldest records beyond the three bounds.
  absl::Status Prune(int64_t now_ms);

  // The newest first.
  absl::Status Scan(const Filter& filter, const Visit& visit);
  // Returns a record without an id if there is none.
  absl::StatusOr<v1::ChangeRecord> Newest(const Filter& filter);
  // The undo of this change that is itself not undone, in the same way.
  absl::StatusOr<v1::ChangeRecord> UndoOf(const std::string& id);
  // Grows with every added record.
  absl::StatusOr<int64_t> Head();
  // Returns as many of the records that arrived after `seq` as fit into a frame, and sets the cursor's seq.
  absl::StatusOr<v1::ChangesResponse> After(int64_t seq);

 private:
  absl::Status ScanTrait(int64_t trait, const Visit& visit);
  absl::Status EraseEarlier(const v1::ChangeRecord& eraser);

  sqlite::Database& db_;
};

}  // namespace aurora::changes
