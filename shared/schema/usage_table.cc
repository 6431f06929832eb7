#include "shared/schema/usage_table.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "shared/base/check.h"
#include "shared/base/status.h"
#include "shared/schema/traffic_db.h"
#include "shared/schema/usage_batch.h"
#include "shared/sqlite/row_source.h"

namespace aurora::schema {
namespace {

using sqlite::Cell;
using sqlite::Statement;

// The table `usage` begins with the columns that are no stored fields. Those of kUsageFields follow.
constexpr std::string_view kLeadingColumns = "id, auth_key_name, cache_hit";
enum LeadingColumn : uint8_t { kIdColumn, kKeyNameColumn, kCacheHitColumn, kLeadingColumnCount };

constexpr bool HasUsageColumn(const UsageField& field) {
  return field.shown >= Shown::kInSql;
}

constexpr auto kFieldOfColumn = [] {
  std::array<const UsageField*, std::ranges::count_if(kUsageFields, HasUsageColumn)> fields{};
  size_t count = 0;
  for (const UsageField& field : kUsageFields) {
    if (HasUsageColumn(field)) {
      fields[count++] = &field;
    }
  }
  return fields;
}();

// The columns of usage_row, in the order in which UnpackedRow reads them.
constexpr std::string_view kUnpackedColumns =
    "id, request_id, started_at_us, auth_key_id, auth_key_name, user_path, endpoint, provider, model, status, outcome, "
    "stream, input_tokens, output_tokens, cached_input_tokens, cache_creation_input_tokens, reasoning_tokens, "
    "latency_us, time_to_first_token_us, node_id, term, attempts";
constexpr int kUnpackedKeyName = 4;

std::string OrderOf(const sqlite::IdRange& range) {
  return range.descending ? " DESC" : "";
}

std::string SelectUnpacked(std::string_view table, const sqlite::IdRange& range) {
  return "SELECT " + std::string(kUnpackedColumns) + " FROM " + std::string(table) +
         " WHERE id >= ?1 AND id <= ?2 ORDER BY id" + OrderOf(range);
}

// The batch that contains the end of the range bounds the scan of the index.
std::string SelectBatches(const sqlite::IdRange& range) {
  return "SELECT last_id, data FROM usage_batch WHERE last_id >= ?1 AND first_id <= ?2 AND last_id <= "
         "COALESCE((SELECT MIN(last_id) FROM usage_batch WHERE last_id >= ?2), ?2) ORDER BY last_id" +
         OrderOf(range);
}

absl::Status ReadBatch(const Statement& batch, std::vector<UsageRow>* rows) {
  absl::Status decoded = DecodeUsageBatch(batch.Blob(1), rows);
  if (decoded.ok() && (rows->empty() || rows->back().id != batch.Int64(0))) {
    decoded = DataLoss("a usage batch is not the one its id names");
  }
  return decoded.ok() ? decoded : WithContext("usage up to " + std::to_string(batch.Int64(0)), decoded);
}

// Counts in the direction of the range. Rows are large, so reversing a batch would be slow.
const UsageRow& NthRow(const std::vector<UsageRow>& rows, size_t n, const sqlite::IdRange& range) {
  return rows[range.descending ? rows.size() - 1 - n : n];
}

UsageRow UnpackedRow(const Statement& s) {
  UsageRow row;
  row.id = s.Int64(0);
  row.request_id = s.Text(1);
  row.started_at_us = s.Int64(2);
  row.auth_key_id = s.Text(3);
  row.user_path = s.Text(5);
  row.endpoint = s.Text(6);
  row.provider = s.Text(7);
  row.model = s.Text(8);
  row.status = s.Int64(9);
  row.outcome = s.Text(10);
  row.stream = s.Int64(11);
  row.input_tokens = s.Int64(12);
  row.output_tokens = s.Int64(13);
  row.cached_input_tokens = s.Int64(14);
  row.cache_creation_input_tokens = s.Int64(15);
  row.reasoning_tokens = s.Int64(16);
  row.latency_us = s.Int64(17);
  row.time_to_first_token_us = s.Int64(18);
  row.node_id = s.Text(19);
  row.term = s.Int64(20);
  row.attempts = s.Int64(21);
  return row;
}

// A batch stores its texts verbatim. A damaged one is not skipped, so that reading it reports the damage.
bool BatchLacks(std::string_view blob, std::string_view text) {
  uint64_t checksum = 0;
  if (blob.size() < sizeof checksum || memmem(blob.data(), blob.size(), text.data(), text.size()) != nullptr) {
    return false;
  }
  const size_t size = blob.size() - sizeof checksum;
  std::memcpy(&checksum, blob.data() + size, sizeof checksum);
  return UsageBatchChecksum(blob.substr(0, size)) == checksum;
}

// These two return false once `visit` has.
absl::StatusOr<bool> VisitUnpacked(sqlite::Database& db, std::string_view table, const sqlite::IdRange& range,
                                   UsageVisitor visit, const UsageProgress& proceed) {
  AURORA_ASSIGN_OR_RETURN(Statement rows, db.Prepare(SelectUnpacked(table, range)));
  rows.Bind(1, range.first).Bind(2, range.last);
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, rows.Step());
    if (!more || (proceed && !proceed(rows.Int64(0))) || !visit(UnpackedRow(rows))) {
      return !more;
    }
  }
}

absl::StatusOr<bool> VisitPacked(sqlite::Database& db, const sqlite::IdRange& range, UsageVisitor visit,
                                 std::string_view text, const UsageProgress& proceed) {
  AURORA_ASSIGN_OR_RETURN(Statement batches, db.Prepare(SelectBatches(range)));
  batches.Bind(1, range.first).Bind(2, range.last);
  std::vector<UsageRow> rows;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, batches.Step());
    if (!more) {
      return true;
    }
    if (proceed && !proceed(std::min(batches.Int64(0), range.last))) {
      return false;
    }
    if (!text.empty() && BatchLacks(batches.Blob(1), text)) {
      continue;
    }
    AURORA_RETURN_IF_ERROR(ReadBatch(batches, &rows));
    for (size_t n = 0; n < rows.size(); ++n) {
      const UsageRow& row = NthRow(rows, n, range);
      if (row.id >= range.first && row.id <= range.last && !visit(row)) {
        return false;
      }
    }
  }
}

class Cursor final : public sqlite::RowCursor {
 public:
  Cursor(Statement old, Statement batches, const sqlite::IdRange& range)
      : old_(std::move(old)), batches_(std::move(batches)), range_(range) {}

  // All ids of usage_row are smaller than those of the batches, so usage_row comes first.
  absl::StatusOr<bool> Next() override {
    if (!range_.descending && !old_ended_) {
      AURORA_ASSIGN_OR_RETURN(const bool more, NextOld());
      if (more) {
        return true;
      }
    }
    AURORA_ASSIGN_OR_RETURN(const bool packed, NextPacked());
    return packed || !range_.descending ? packed : NextOld();
  }

  Cell Column(int column) const override {
    switch (column) {
      case kIdColumn:
        return row_->id;
      case kKeyNameColumn:  // A batch has none, and the control plane fills it in.
        return in_old_ ? old_.Text(kUnpackedKeyName) : std::string_view();
      case kCacheHitColumn:
        return int64_t{row_->cost_source == kCostOfCacheHit};
      default:
        break;
    }

    const auto index = static_cast<size_t>(column - kLeadingColumnCount);
    AURORA_CHECK(index < kFieldOfColumn.size());
    const UsageField& field = *kFieldOfColumn[index];
    return field.is_text() ? Cell(row_->*field.text) : Cell(row_->*field.number);
  }

 private:
  absl::StatusOr<bool> NextOld() {
    if (old_ended_) {
      return false;
    }
    AURORA_ASSIGN_OR_RETURN(in_old_, old_.Step());
    old_ended_ = !in_old_;
    if (in_old_) {
      old_row_ = UnpackedRow(old_);
      row_ = &old_row_;
    }
    return in_old_;
  }

  absl::StatusOr<bool> NextPacked() {
    while (true) {
      while (next_ < rows_.size()) {
        row_ = &NthRow(rows_, next_++, range_);
        if (row_->id >= range_.first && row_->id <= range_.last) {
          return true;
        }
      }
      if (batches_ended_) {
        return false;
      }
      AURORA_ASSIGN_OR_RETURN(const bool more, batches_.Step());
      if (!more) {
        batches_ended_ = true;
        rows_.clear();
        return false;
      }
      next_ = 0;
      AURORA_RETURN_IF_ERROR(ReadBatch(batches_, &rows_));
    }
  }

  Statement old_, batches_;
  const sqlite::IdRange range_;
  bool in_old_ = false;
  bool old_ended_ = false;
  bool batches_ended_ = false;
  std::vector<UsageRow> rows_;  // their texts point into the blob, which stays in memory until the next step
  size_t next_ = 0;
  UsageRow old_row_;  // its texts point into old_
  const UsageRow* row_ = nullptr;
};

class Source final : public sqlite::RowSource {
 public:
  absl::StatusOr<std::unique_ptr<sqlite::RowCursor>> Scan(const sqlite::Connection& db,
                                                          const sqlite::IdRange& range) const override {
    AURORA_ASSIGN_OR_RETURN(Statement old, db.Prepare(SelectUnpacked("usage_row", range)));
    AURORA_ASSIGN_OR_RETURN(Statement batches, db.Prepare(SelectBatches(range)));
    old.Bind(1, range.first).Bind(2, range.last);
    batches.Bind(1, range.first).Bind(2, range.last);
    return std::make_unique<Cursor>(std::move(old), std::move(batches), range);
  }
};

}  // namespace

absl::Status ExposeUsage(sqlite::Database& db) {
  std::string columns(kLeadingColumns);
  for (const UsageField* const field : kFieldOfColumn) {
    columns.append(", ").append(field->name);
  }
  return sqlite::Expose(db, "usage", columns, std::make_unique<Source>());
}

absl::Status ForEachUsageRow(sqlite::Database& db, const sqlite::IdRange& range, UsageVisitor visit,
                             std::string_view text, const UsageProgress& proceed) {
  AURORA_ASSIGN_OR_RETURN(const int64_t version, db.QueryInt64("PRAGMA user_version"));
  if (version < kTrafficVersion) {
    return VisitUnpacked(db, "usage", range, visit, proceed).status();
  }
  const auto packed = [&] { return VisitPacked(db, range, visit, text, proceed); };
  const auto unpacked = [&] { return VisitUnpacked(db, "usage_row", range, visit, proceed); };
  AURORA_ASSIGN_OR_RETURN(const bool more, range.descending ? packed() : unpacked());
  if (!more) {
    return absl::OkStatus();
  }
  return (range.descending ? unpacked() : packed()).status();
}

absl::Status ForUsageRows(sqlite::Database& db, std::span<const int64_t> ids, UsageVisitor visit,
                          const UsageProgress& proceed) {
  if (ids.empty()) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(
      Statement batch,
      db.Prepare("SELECT last_id, data FROM usage_batch WHERE last_id >= ?1 ORDER BY last_id LIMIT 1"));
  std::vector<UsageRow> rows;
  for (const int64_t id : ids) {
    if (rows.empty() || id < rows.front().id) {
      if (!proceed(id)) {
        break;
      }
      rows.clear();
      batch.Reset();
      AURORA_ASSIGN_OR_RETURN(const bool found, batch.Bind(1, id).Step());
      AURORA_RETURN_IF_ERROR(found ? ReadBatch(batch, &rows) : absl::OkStatus());
    }
    const auto row = std::ranges::lower_bound(rows, id, {}, &UsageRow::id);
    if (row != rows.end() && row->id == id && !visit(*row)) {
      break;
    }
  }
  return absl::OkStatus();
}

}  // namespace aurora::schema
