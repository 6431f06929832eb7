#include "shared/erasure/log_eraser.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "aurora/v1/erasure.pb.h"
#include "shared/base/status.h"
#include "shared/erasure/rows.h"
#include "shared/schema/usage_batch.h"

namespace aurora::erasure {
namespace {

// A step ends when it has read so many bytes. A row and a change each count as further bytes.
constexpr int64_t kStepBytes = int64_t{4} << 20;
constexpr int64_t kBytesPerRow = 256;
constexpr int64_t kBytesPerChange = 8192;

// The row stays, because the export and the bucket remember their places by its id and time.
constexpr std::string_view kEmptyText =
    "UPDATE request_text SET bytes = 0, request_id = '', request = '', answer = '', auth_key_id = NULL, "
    "user_path = NULL WHERE ";

// Rewrites batches within the caller's transaction.
class BatchRewriter {
 public:
  absl::Status Prepare(sqlite::Database& db) {
    AURORA_ASSIGN_OR_RETURN(update_, db.Prepare("UPDATE usage_batch SET data = ?2 WHERE last_id = ?1"));
    AURORA_ASSIGN_OR_RETURN(
        empty_text_, db.Prepare(std::string(kEmptyText) + "request_id = ?1 AND at_us = ?2 AND user_path IS NULL AND "
                                                          "coalesce(auth_key_id, ?3) = ?3"));
    // The index takes the day for rewritten, and so drops its request ids and sessions.
    AURORA_ASSIGN_OR_RETURN(stamp_,
                            db.Prepare("INSERT INTO usage_stamp (day, inserted) VALUES (?1 / 86400000000, random()) "
                                       "ON CONFLICT (day) DO UPDATE SET inserted = excluded.inserted"));
    return absl::OkStatus();
  }

  absl::Status Rewrite(int64_t last_id, const std::string& batch, const Selection& selection) {
    AURORA_RETURN_IF_ERROR(schema::DecodeUsageBatch(batch, &rows_));
    encoder_.Clear();
    for (const schema::UsageRow& row : rows_) {
      if (!selection.ErasesRow(row)) {
        encoder_.Add(row);
        continue;
      }
      // 0.6.0 has logged texts without their path, so only the row shows whose they are.
      empty_text_.BindText(1, row.request_id).Bind(2, row.started_at_us).BindText(3, row.auth_key_id);
      AURORA_RETURN_IF_ERROR(empty_text_.Run());
      encoder_.Add(Erased(row, request_id_));
    }
    AURORA_RETURN_IF_ERROR(update_.Bind(1, last_id).BindBlob(2, encoder_.Finish()).Run());
    return stamp_.Bind(1, last_id).Run();
  }

 private:
  sqlite::Statement update_;
  sqlite::Statement empty_text_;
  sqlite::Statement stamp_;
  std::vector<schema::UsageRow> rows_;
  schema::UsageBatchEncoder encoder_;
  std::string request_id_;
};

// Gives the rows behind `done_id` to `read` until a step is full, and advances `done_id`. The first column is the id.
// `read` returns the bytes that its row counts as. Returns true at the end of the rows.
template <class Read>
absl::StatusOr<bool> ReadOneStep(sqlite::Database& db, std::string_view sql, int64_t& done_id, const Read& read) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement select, db.Prepare(sql));
  select.Bind(1, done_id);
  for (int64_t bytes = 0; bytes < kStepBytes;) {
    AURORA_ASSIGN_OR_RETURN(const bool has_row, select.Step());
    if (!has_row) {
      return true;
    }
    done_id = select.Int64(0);
    bytes += kBytesPerRow + read(select);
  }
  return false;
}

absl::Status RunForEach(sqlite::Database& db, std::string_view sql, const std::vector<int64_t>& ids) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement change, db.Prepare(sql));
  for (const int64_t id : ids) {
    AURORA_RETURN_IF_ERROR(change.Bind(1, id).Run());
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status LogEraser::Load() {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement select, db_.Prepare("SELECT value, finished FROM erasure"));
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool has_row, select.Step());
    if (!has_row) {
      break;
    }
    v1::Erasure erasure;
    if (!erasure.ParseFromString(std::string(select.Blob(0)))) {
      continue;  // The control plane sends it again.
    }
    all_.Add(erasure);
    if (select.Int64(1) == 0) {
      unfinished_.Add(erasure);
    }
  }
  Begin(unfinished_.empty() ? Phase::kIdle : Phase::kTexts);
  return absl::OkStatus();
}

absl::Status LogEraser::Add(const Selection& erasures) {
  std::vector<Selection::Shared> added;
  for (const auto& [id, erasure] : erasures.by_id()) {
    if (!all_.by_id().contains(id)) {
      added.push_back(erasure);
    }
  }
  if (added.empty()) {
    return absl::OkStatus();
  }

  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db_));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement insert, db_.Prepare("INSERT OR REPLACE INTO erasure VALUES (?1, ?2, 0)"));
  for (const Selection::Shared& erasure : added) {
    const std::string value = erasure->SerializeAsString();
    AURORA_RETURN_IF_ERROR(insert.BindText(1, erasure->id()).BindBlob(2, value).Run());
  }
  AURORA_RETURN_IF_ERROR(std::move(tx).Commit());

  for (const Selection::Shared& erasure : added) {
    all_.Add(*erasure);
    unfinished_.Add(*erasure);
  }
  Begin(Phase::kTexts);
  return absl::OkStatus();
}

void LogEraser::Begin(Phase phase) {
  phase_ = phase;
  done_id_ = 0;
  scrubber_ = {};
}

absl::Status LogEraser::Step() {
  if (phase_ == Phase::kIdle) {
    return absl::OkStatus();
  }
  if (phase_ == Phase::kScrubbing) {
    AURORA_ASSIGN_OR_RETURN(const bool is_clean, scrubber_.Step(db_));
    return is_clean ? Finish() : absl::OkStatus();
  }

  const auto step = [this]() -> absl::Status {
    AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db_));
    absl::StatusOr<bool> has_ended;
    Phase next = Phase::kScrubbing;
    if (phase_ == Phase::kTexts) {
      has_ended = EraseSomeTexts();
      next = unfinished_.has_people() ? Phase::kBatches : Phase::kScrubbing;
    } else if (phase_ == Phase::kBatches) {
      has_ended = EraseSomeBatches();
      next = Phase::kUnpackedRows;
    } else {
      has_ended = EraseSomeUnpackedRows();
    }
    AURORA_RETURN_IF_ERROR(has_ended.status());
    AURORA_RETURN_IF_ERROR(std::move(tx).Commit());
    if (*has_ended) {
      Begin(next);
    }
    return absl::OkStatus();
  };

  const int64_t done_before = done_id_;
  absl::Status status = step();
  if (!status.ok()) {
    done_id_ = done_before;  // The transaction was rolled back.
  }
  return status;
}

absl::StatusOr<bool> LogEraser::EraseSomeTexts() {
  std::vector<int64_t> ids;
  const auto read = [&](const sqlite::Statement& text) {
    const TextLabel label = {text.Text(1), text.Int64(2), text.Text(3), text.Text(4)};
    if (!unfinished_.ErasesText(label)) {
      return text.Int64(5);
    }
    ids.push_back(text.Int64(0));
    return text.Int64(5) + kBytesPerChange;
  };
  constexpr std::string_view kSelect =
      "SELECT id, request_id, at_us, auth_key_id, user_path, bytes FROM request_text WHERE id > ?1 ORDER BY id";
  AURORA_ASSIGN_OR_RETURN(const bool has_ended, ReadOneStep(db_, kSelect, done_id_, read));
  AURORA_RETURN_IF_ERROR(RunForEach(db_, std::string(kEmptyText) + "id = ?1", ids));
  return has_ended;
}

absl::StatusOr<bool> LogEraser::EraseSomeBatches() {
  std::vector<std::pair<int64_t, std::string>> affected;
  std::vector<schema::UsageRow> rows;
  const auto erases = [this](const schema::UsageRow& row) { return unfinished_.ErasesRow(row); };
  const auto read = [&](const sqlite::Statement& batch) {
    const std::string_view data = batch.Blob(1);
    const int64_t erased = schema::DecodeUsageBatch(data, &rows).ok() ? std::ranges::count_if(rows, erases) : 0;
    if (erased > 0) {
      affected.emplace_back(batch.Int64(0), data);
    }
    return std::ssize(data) + erased * kBytesPerChange;
  };
  constexpr std::string_view kSelect = "SELECT last_id, data FROM usage_batch WHERE last_id > ?1 ORDER BY last_id";
  AURORA_ASSIGN_OR_RETURN(const bool has_ended, ReadOneStep(db_, kSelect, done_id_, read));

  BatchRewriter rewriter;
  AURORA_RETURN_IF_ERROR(rewriter.Prepare(db_));
  for (const auto& [last_id, batch] : affected) {
    AURORA_RETURN_IF_ERROR(rewriter.Rewrite(last_id, batch, unfinished_));
  }
  return has_ended;
}

// Of what an erasure removes, the rows of version 2 have only the request id.
absl::StatusOr<bool> LogEraser::EraseSomeUnpackedRows() {
  std::vector<int64_t> ids;
  const auto read = [&](const sqlite::Statement& row) -> int64_t {
    if (!unfinished_.ErasesRequest(row.Text(1), row.Int64(2))) {
      return 0;
    }
    ids.push_back(row.Int64(0));
    return kBytesPerChange;
  };
  constexpr std::string_view kSelect = "SELECT id, user_path, started_at_us FROM usage_row WHERE id > ?1 ORDER BY id";
  AURORA_ASSIGN_OR_RETURN(const bool has_ended, ReadOneStep(db_, kSelect, done_id_, read));

  const std::string update = "UPDATE usage_row SET request_id = '" + std::string(kErasedMark) + "' WHERE id = ?1";
  AURORA_RETURN_IF_ERROR(RunForEach(db_, update, ids));
  return has_ended;
}

absl::Status LogEraser::Finish() {
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db_));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement update, db_.Prepare("UPDATE erasure SET finished = 1 WHERE id = ?1"));
  for (const auto& [id, erasure] : unfinished_.by_id()) {
    AURORA_RETURN_IF_ERROR(update.BindText(1, id).Run());
  }
  AURORA_RETURN_IF_ERROR(std::move(tx).Commit());

  unfinished_ = {};
  Begin(Phase::kIdle);
  return absl::OkStatus();
}

absl::StatusOr<std::set<std::string>> ReadFinishedIds(sqlite::Database& db) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement select, db.Prepare("SELECT id FROM erasure WHERE finished"));
  std::set<std::string> ids;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool has_row, select.Step());
    if (!has_row) {
      return ids;
    }
    ids.emplace(select.Text(0));
  }
}

}  // namespace aurora::erasure
