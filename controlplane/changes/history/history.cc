#include "controlplane/changes/history/history.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "controlplane/changes/undo/restore.h"
#include "shared/base/status.h"

namespace aurora::changes {
namespace {

// The bits of the column `traits`.
constexpr int64_t kHoldsSecrets = 1;
constexpr int64_t kErases = 2;
constexpr int64_t kAutomatic = 4;
constexpr int64_t kLacksSecrets = 8;

constexpr std::string_view kSecretLeftOut = "its earlier value had a secret, which the bucket does not keep";

int64_t TraitsOf(const v1::ChangeRecord& record) {
  const bool secrets = std::any_of(record.rows().begin(), record.rows().end(),
                                   [](const v1::ChangedRow& row) { return !row.key_ids().empty(); });
  const bool lacks_secrets =
      std::ranges::any_of(record.rows(), [](const v1::ChangedRow& row) { return row.permanent() == kSecretLeftOut; });
  return (secrets ? kHoldsSecrets : 0) | (lacks_secrets ? kLacksSecrets : 0) |
         (record.no_history() || !record.retired_key_ids().empty() ? kErases : 0) |
         (record.automatic() ? kAutomatic : 0);
}

// Returns true if `record` has changed.
bool EraseSecrets(const v1::ChangeRecord& eraser, v1::ChangeRecord& record) {
  bool erased = false;
  for (v1::ChangedRow& row : *record.mutable_rows()) {
    if (row.key_ids().empty() || record.at_ms() > eraser.at_ms()) {
      continue;
    }
    const auto same = [&row](const v1::ChangedRow& r) { return r.kind() == row.kind() && r.id() == row.id(); };
    const auto& retired = eraser.retired_key_ids();
    if (eraser.no_history() && std::any_of(eraser.rows().begin(), eraser.rows().end(), same)) {
      EraseEarlierValue("its earlier value was erased by --no-history", row);
    } else if (std::find_first_of(retired.begin(), retired.end(), row.key_ids().begin(), row.key_ids().end()) !=
               retired.end()) {
      EraseEarlierValue("its earlier value was erased when the encryption key was rotated", row);
    }
    erased = erased || row.key_ids().empty();
  }
  return erased;
}

// The record is the first column. One that is damaged is skipped, because the policy does not depend on it.
absl::Status VisitRecords(sqlite::Statement& select, const History::Visit& visit) {
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool found, select.Step());
    if (!found) {
      return absl::OkStatus();
    }
    const std::string_view bytes = select.Blob(0);
    if (v1::ChangeRecord record;
        record.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) && !visit(record)) {
      return absl::OkStatus();
    }
  }
}

}  // namespace

void FitRecord(v1::ChangeRecord& record) {
  constexpr std::string_view kTooLarge = "the change was too large to keep its earlier value";
  size_t bytes = record.ByteSizeLong();
  if (bytes <= kRecordBytesMax) {
    return;
  }
  std::vector<v1::ChangedRow*> rows(record.mutable_rows()->pointer_begin(), record.mutable_rows()->pointer_end());
  std::ranges::sort(rows, std::greater<>(), [](const v1::ChangedRow* row) { return row->before().size(); });
  for (v1::ChangedRow* row : rows) {
    if (bytes > kRecordBytesMax && row->before().size() > kTooLarge.size()) {
      bytes -= row->before().size() - kTooLarge.size();
      EraseEarlierValue(kTooLarge, *row);
    }
  }
  while (bytes > kRecordBytesMax) {
    bytes -= record.rows().rbegin()->ByteSizeLong();
    record.mutable_rows()->RemoveLast();
    record.set_omitted_rows(record.omitted_rows() + 1);
  }
}

void LeaveOutSecrets(v1::ChangeRecord& record) {
  for (v1::ChangedRow& row : *record.mutable_rows()) {
    if (!row.key_ids().empty()) {
      EraseEarlierValue(kSecretLeftOut, row);
    }
  }
}

std::string AuthorOf(std::string_view actor, std::string_view token_id) {
  return std::string(token_id).append(" ").append(actor);
}

absl::Status History::Add(v1::ChangeRecord record) {
  if ((TraitsOf(record) & kHoldsSecrets) != 0) {
    EraseSecrets(record, record);
    AURORA_RETURN_IF_ERROR(ScanTrait(kErases, [&record](const v1::ChangeRecord& eraser) {
      EraseSecrets(eraser, record);
      return true;
    }));
  }
  if ((TraitsOf(record) & kHoldsSecrets) != 0) {
    AURORA_ASSIGN_OR_RETURN(sqlite::Statement remove,
                            db_.Prepare("DELETE FROM change_record WHERE id = ?1 AND traits & ?2"));
    AURORA_RETURN_IF_ERROR(remove.BindText(1, record.id()).Bind(2, kLacksSecrets).Run());
  }
  AURORA_ASSIGN_OR_RETURN(
      sqlite::Statement insert,
      db_.Prepare("INSERT INTO change_record (id, at_ms, author, undoes, traits, record) SELECT ?1, ?2, ?3, ?4, ?5, ?6 "
                  "WHERE NOT EXISTS (SELECT 1 FROM change_record WHERE id = ?1)"));
  insert.BindText(1, record.id()).Bind(2, record.at_ms()).BindText(3, AuthorOf(record.actor(), record.token_id()));
  insert.BindText(4, record.undoes()).Bind(5, TraitsOf(record)).BindBlob(6, record.SerializeAsString());
  AURORA_RETURN_IF_ERROR(insert.Run());
  return db_.Changes() > 0 && (TraitsOf(record) & kErases) != 0 ? EraseEarlier(record) : absl::OkStatus();
}

absl::Status History::EraseEarlier(const v1::ChangeRecord& eraser) {
  std::vector<v1::ChangeRecord> erased;
  AURORA_RETURN_IF_ERROR(ScanTrait(kHoldsSecrets, [&](v1::ChangeRecord& record) {
    if (EraseSecrets(eraser, record)) {
      erased.push_back(std::move(record));
    }
    return true;
  }));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement update,
                          db_.Prepare("UPDATE change_record SET traits = ?2, record = ?3 WHERE id = ?1"));
  for (const v1::ChangeRecord& record : erased) {
    update.BindText(1, record.id()).Bind(2, TraitsOf(record)).BindBlob(3, record.SerializeAsString());
    AURORA_RETURN_IF_ERROR(update.Run());
  }
  return absl::OkStatus();
}

absl::Status History::Prune(int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(
      sqlite::Statement prune,
      db_.Prepare("DELETE FROM change_record WHERE seq IN (SELECT seq FROM ("
                  "SELECT seq, at_ms, count(*) OVER newer AS records, sum(bytes) OVER newer AS total "
                  "FROM (SELECT seq, at_ms, id, length(record) AS bytes FROM change_record) "
                  "WINDOW newer AS (ORDER BY at_ms DESC, id DESC)) WHERE at_ms < ?1 OR records > ?2 OR total > ?3)"));
  return prune.Bind(1, now_ms - kHistoryDays * 86'400'000).Bind(2, kRecordsMax).Bind(3, kHistoryBytesMax).Run();
}

absl::Status History::ScanTrait(int64_t trait, const Visit& visit) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement select, db_.Prepare("SELECT record FROM change_record WHERE traits & ?1"));
  return VisitRecords(select.Bind(1, trait), visit);
}

absl::Status History::Scan(const Filter& filter, const Visit& visit) {
  // Only with these words does SQLite use the partial index.
  const std::string undoes = filter.undoes.empty() ? "?7 = ''" : "undoes != '' AND undoes = ?7";
  AURORA_ASSIGN_OR_RETURN(
      sqlite::Statement select,
      db_.Prepare("SELECT record FROM change_record WHERE at_ms >= ?1 AND (at_ms, id) < (?2, ?3) AND "
                  "substr(id, 1, length(?4)) = ?4 AND ?5 IN ('', author) AND traits & ?6 = ?6 AND " +
                  undoes + " ORDER BY at_ms DESC, id DESC"));
  select.Bind(1, filter.since_ms).Bind(2, filter.before_ms).BindText(3, filter.before_id).BindText(4, filter.id_prefix);
  select.BindText(5, filter.author).Bind(6, filter.automatic ? kAutomatic : 0).BindText(7, filter.undoes);
  return VisitRecords(select, visit);
}

absl::StatusOr<v1::ChangeRecord> History::Newest(const Filter& filter) {
  v1::ChangeRecord newest;
  AURORA_RETURN_IF_ERROR(Scan(filter, [&newest](v1::ChangeRecord& record) {
    newest = std::move(record);
    return false;
  }));
  return newest;
}

absl::StatusOr<v1::ChangeRecord> History::UndoOf(const std::string& id) {
  constexpr int kChainMax = 32;
  AURORA_ASSIGN_OR_RETURN(const v1::ChangeRecord undo, Newest({.undoes = id}));
  int length = 0;
  for (std::string last = undo.id(); !last.empty() && length < kChainMax; ++length) {
    AURORA_ASSIGN_OR_RETURN(const v1::ChangeRecord next, Newest({.undoes = last}));
    last = next.id();
  }
  return length % 2 == 1 ? undo : v1::ChangeRecord();
}

absl::StatusOr<int64_t> History::Head() {
  return db_.QueryInt64("SELECT coalesce(max(seq), 0) FROM change_record");
}

absl::StatusOr<v1::ChangesResponse> History::After(int64_t seq) {
  constexpr size_t kFraming = 8;
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement select,
                          db_.Prepare("SELECT record, seq FROM change_record WHERE seq > ?1 ORDER BY seq LIMIT 500"));
  v1::ChangesResponse page;
  size_t bytes = 0;
  AURORA_RETURN_IF_ERROR(VisitRecords(select.Bind(1, seq), [&](v1::ChangeRecord& record) {
    bytes += select.Blob(0).size() + kFraming;
    if (bytes > kRecordBytesMax && !page.records().empty()) {
      return false;
    }
    seq = select.Int64(1);
    *page.add_records() = std::move(record);
    return true;
  }));
  page.mutable_cursor()->set_seq(seq);
  return page;
}

}  // namespace aurora::changes
