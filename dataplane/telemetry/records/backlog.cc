#include "dataplane/telemetry/records/backlog.h"

#include <string_view>

#include "dataplane/telemetry/records/format.h"
#include "shared/base/status.h"
#include "shared/people/directory.h"
#include "shared/schema/aurora_db.h"

namespace aurora::records {
namespace {

// Triggers are stored in the file, so they also see what is repriced or deleted while the export is off, or after a
// rollback to an older release. Inserts run none. A revision is a time in ms, so that it also grows on a restored disk.
// A cursor never stays above the highest id, because the ids of deleted rows can be used again.
constexpr std::string_view kExportTables = R"sql(
CREATE TABLE IF NOT EXISTS export_cursor (
  stream TEXT PRIMARY KEY,
  position INTEGER NOT NULL DEFAULT 0,
  mark TEXT NOT NULL DEFAULT '',
  expired INTEGER NOT NULL DEFAULT 0
) WITHOUT ROWID;
INSERT OR IGNORE INTO export_cursor (stream) VALUES ('usage'), ('audit');
CREATE TABLE IF NOT EXISTS export_revision (
  last_id INTEGER PRIMARY KEY,
  revision INTEGER NOT NULL,
  pending INTEGER NOT NULL
);
CREATE INDEX IF NOT EXISTS export_revision_pending ON export_revision (last_id) WHERE pending;
CREATE TRIGGER IF NOT EXISTS export_repriced_usage AFTER UPDATE OF data ON usage_batch BEGIN
  INSERT INTO export_revision VALUES (new.last_id, strftime('%s') * 1000, 1)
    ON CONFLICT (last_id) DO UPDATE SET revision = max(revision + 1, excluded.revision), pending = 1;
END;
CREATE TRIGGER IF NOT EXISTS export_deleted_usage AFTER DELETE ON usage_batch BEGIN
  UPDATE export_cursor SET
    expired = expired + old.row_count *
      (old.last_id > position OR EXISTS (SELECT 1 FROM export_revision WHERE last_id = old.last_id AND pending)),
    position = min(position, coalesce((SELECT max(last_id) FROM usage_batch), 0))
    WHERE stream = 'usage';
  DELETE FROM export_revision WHERE last_id = old.last_id;
END;
CREATE TRIGGER IF NOT EXISTS export_deleted_text AFTER DELETE ON request_text BEGIN
  UPDATE export_cursor SET
    expired = expired + (old.id > position),
    position = min(position, coalesce((SELECT max(id) FROM request_text), 0))
    WHERE stream = 'content';
END;
)sql";
constexpr std::string_view kStartContent =
    "INSERT OR IGNORE INTO export_cursor (stream, position) SELECT 'content', coalesce(max(id), 0) FROM request_text";
constexpr std::string_view kStopContent = "DELETE FROM export_cursor WHERE stream = 'content'";

struct Sender {
  std::string_view node_id;
  const people::Directory* names = nullptr;
};

void Append(otlp::LogRecord record, Page& page) {
  page.bytes += record.body.size();
  page.records.push_back(std::move(record));
}

void AppendBatch(const sqlite::Statement& batch, const Sender& sender, Page& page) {
  std::vector<schema::UsageRow> rows;
  if (!schema::DecodeUsageBatch(batch.Blob(3), &rows).ok()) {
    page.damaged += batch.Int64(4);
    return;
  }
  for (const schema::UsageRow& row : rows) {
    const std::string person = sender.names->PersonAt(row.user_path);
    const CallerNames names{sender.names->KeyName(row.auth_key_id), sender.names->TeamOf(row.user_path), person};
    Append(RecordOf(row, batch.Int64(1), names), page);
  }
}

void AppendAuditEntry(const sqlite::Statement& s, const Sender& sender, Page& page) {
  const AuditRow row{.seq = s.Int64(0),
                     .at_ms = s.Int64(2) / 1000,
                     .hash = s.Blob(3),
                     .actor = s.Text(4),
                     .action = s.Text(5),
                     .kind = s.Text(6),
                     .entity_id = s.Text(7),
                     .detail = s.Text(8),
                     .address = s.Text(9),
                     .before = s.Text(10),
                     .after = s.Text(11)};
  Append(RecordOf(row, sender.node_id), page);
}

void AppendText(const sqlite::Statement& s, const Sender& sender, Page& page) {
  const bool is_erased = s.Text(3).empty();
  if (!is_erased) {
    Append(RecordOf(TextRow{s.Int64(2), s.Text(3), s.Text(4), s.Text(5), s.Text(6)}, sender.node_id), page);
  }
}

struct StreamInfo {
  std::string_view select;  // its first columns are the id, the mark, and the Unix time in us since which the row waits
  void (*append)(const sqlite::Statement& row, const Sender& sender, Page& page);
  std::string_view acknowledge;  // takes an id and a mark
  bool has_cursor;               // acknowledging a row covers all rows before it
};

// In the order of Stream.
constexpr std::array<StreamInfo, kStreams.size()> kStreamInfos = {{
    {"SELECT last_id, coalesce(revision, 0), first_id, data, row_count FROM usage_batch "
     "LEFT JOIN export_revision USING (last_id) "
     "WHERE last_id > (SELECT position FROM export_cursor WHERE stream = 'usage') ORDER BY last_id",
     AppendBatch, "UPDATE export_cursor SET position = ?1, mark = ?2 WHERE stream = 'usage'", true},
    {"SELECT seq, hex(hash), at_ms * 1000, hash, actor, action, kind, id, detail, address, value_before, value_after "
     "FROM audit_link JOIN audit_admin USING (seq) WHERE seq > ?1 ORDER BY seq",
     AppendAuditEntry, "UPDATE export_cursor SET position = ?1, mark = ?2 WHERE stream = 'audit'", true},
    {"SELECT last_id, revision, revision * 1000, data, row_count FROM export_revision "
     "INDEXED BY export_revision_pending CROSS JOIN usage_batch USING (last_id) WHERE pending ORDER BY last_id",
     AppendBatch, "UPDATE export_revision SET pending = 0 WHERE last_id = ?1 AND revision = ?2", false},
    {"SELECT id, at_us, at_us, request_id, coalesce(auth_key_id, ''), request, answer FROM request_text "
     "WHERE id > (SELECT position FROM export_cursor WHERE stream = 'content') ORDER BY id",
     AppendText,
     "UPDATE export_cursor SET position = ?1 WHERE stream = 'content' "
     "AND EXISTS (SELECT 1 FROM request_text WHERE id = ?1 AND at_us = ?2)",
     true},
}};

const StreamInfo& InfoOf(Stream stream) {
  return kStreamInfos[static_cast<size_t>(stream)];
}

// The id is 0 if the query has no result.
absl::StatusOr<Page::Row> QueryRow(sqlite::Database& db, std::string_view sql) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement query, db.Prepare(sql));
  AURORA_ASSIGN_OR_RETURN(const bool found, query.Step());
  return found ? Page::Row{query.Int64(0), std::string(query.Text(1))} : Page::Row();
}

}  // namespace

absl::StatusOr<Backlog> Backlog::Open(const Options& options) {
  sqlite::Options beside_writer;
  beside_writer.checkpoint_on_close = false;
  beside_writer.synchronous = sqlite::Synchronous::kNormal;
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db,
                          sqlite::Database::Open(options.state_dir + "/traffic.db", beside_writer));
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db));
  AURORA_RETURN_IF_ERROR(db.Execute(kExportTables));
  AURORA_RETURN_IF_ERROR(db.Execute(options.content ? kStartContent : kStopContent));
  AURORA_RETURN_IF_ERROR(std::move(tx).Commit());
  return Backlog(options, std::move(db));
}

// The audit log is in another file, which can be pruned, replaced or restored without the cursor.
absl::StatusOr<int64_t> Backlog::AuditPosition(sqlite::Database& policy) {
  AURORA_ASSIGN_OR_RETURN(const Page::Row cursor,
                          QueryRow(traffic_, "SELECT position, mark FROM export_cursor WHERE stream = 'audit'"));
  AURORA_ASSIGN_OR_RETURN(const Page::Row entry,
                          QueryRow(policy, "SELECT seq, hex(hash) FROM audit_link WHERE seq >= " +
                                               std::to_string(cursor.id) + " ORDER BY seq LIMIT 1"));
  if (cursor.id == 0 || entry.mark == cursor.mark) {
    return cursor.id;
  }
  const int64_t pruned = entry.id > cursor.id ? entry.id - cursor.id - 1 : 0;
  AURORA_RETURN_IF_ERROR(traffic_.Execute("UPDATE export_cursor SET position = 0, expired = expired + " +
                                          std::to_string(pruned) + " WHERE stream = 'audit'"));
  return 0;
}

absl::StatusOr<sqlite::Database*> Backlog::OpenPolicy() {
  if (!policy_.has_value() || !policy_->CheckInPlace().ok()) {
    AURORA_ASSIGN_OR_RETURN(policy_, schema::OpenAuroraForRead(options_.state_dir + "/aurora.db"));
  }
  return &*policy_;
}

// While aurora.db cannot be read, usage is still exported, with the names that were read last.
const people::Directory& Backlog::ReadNames() {
  if (const absl::StatusOr<sqlite::Database*> policy = OpenPolicy(); policy.ok()) {
    names_ = directory_.Read(**policy).value_or(names_);
  }
  if (names_ == nullptr) {
    names_ = std::make_shared<people::Directory>();
  }
  return *names_;
}

absl::StatusOr<sqlite::Statement> Backlog::Select(Stream stream) {
  if (stream != Stream::kAudit) {
    return traffic_.Prepare(InfoOf(stream).select);
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Database* const policy, OpenPolicy());
  AURORA_ASSIGN_OR_RETURN(const int64_t position, AuditPosition(*policy));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement select, policy->Prepare(InfoOf(stream).select));
  select.Bind(1, position);
  return select;
}

absl::StatusOr<Page> Backlog::Read(Stream stream) {
  AURORA_RETURN_IF_ERROR(traffic_.CheckInPlace());
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement select, Select(stream));
  Page page;
  page.stream = stream;
  Sender sender{options_.node_id};
  while (!page.full()) {
    AURORA_ASSIGN_OR_RETURN(const bool more, select.Step());
    if (!more) {
      break;
    }
    if (page.rows.empty()) {
      page.oldest_us = select.Int64(2);
      sender.names = &ReadNames();
    }
    InfoOf(stream).append(select, sender, page);
    page.rows.push_back({select.Int64(0), std::string(select.Text(1))});
  }
  return page;
}

absl::Status Backlog::Acknowledge(const Page& page) {
  const StreamInfo& info = InfoOf(page.stream);
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement update, traffic_.Prepare(info.acknowledge));
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(traffic_));
  for (const Page::Row& row : std::span(page.rows).last(info.has_cursor ? 1 : page.rows.size())) {
    AURORA_RETURN_IF_ERROR(update.Bind(1, row.id).BindText(2, row.mark).Run());
  }
  return std::move(tx).Commit();
}

absl::StatusOr<int64_t> Backlog::TakeExpired() {
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(traffic_));
  AURORA_ASSIGN_OR_RETURN(const int64_t expired, traffic_.QueryInt64("SELECT sum(expired) FROM export_cursor"));
  if (expired > 0) {
    AURORA_RETURN_IF_ERROR(traffic_.Execute("UPDATE export_cursor SET expired = 0"));
  }
  AURORA_RETURN_IF_ERROR(std::move(tx).Commit());
  return expired;
}

}  // namespace aurora::records
