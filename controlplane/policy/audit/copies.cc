#include "controlplane/policy/audit/copies.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <tuple>

#include "controlplane/policy/audit/log.h"
#include "shared/base/status.h"

namespace aurora::audit {
namespace {

constexpr std::string_view kEntriesAfter =
    "SELECT l.seq, l.previous, l.later, a.at_ms, l.hash, a.actor, a.action, a.kind, a.id, a.detail, l.address, "
    "l.value_before, l.value_after FROM audit_link l JOIN audit_admin a ON a.seq = l.seq WHERE l.seq > ?1 "
    "ORDER BY l.seq";
constexpr std::string_view kCopiedEntriesAfter =
    "SELECT seq, previous, later, at_ms, hash, actor, action, kind, id, detail, address, value_before, value_after "
    "FROM entry WHERE uid = ?1 AND seq > ?2 ORDER BY seq";
// The newer report decides whether a log is closed: a node may start again.
constexpr std::string_view kPutLog =
    "INSERT INTO log VALUES (?1, ?2, ?3, ?4, ?5, ?6, 0) ON CONFLICT (uid) DO UPDATE SET node_id = ?2, last_seq = ?3, "
    "as_of_ms = MAX(as_of_ms, ?4), heard_ms = MAX(heard_ms, ?5), "
    "closed = CASE WHEN ?4 >= as_of_ms OR ?3 > last_seq THEN ?6 ELSE closed END";
constexpr std::string_view kRecentLogs = "SELECT uid, node_id, last_seq, as_of_ms, heard_ms, closed FROM log";
// Steps from uid to uid through the primary key, so that the time does not depend on the length of the logs.
constexpr std::string_view kArchivedLogs =
    "WITH RECURSIVE chain (uid) AS (SELECT MIN(uid) FROM entry WHERE uid > ?1 UNION ALL "
    "SELECT (SELECT MIN(uid) FROM entry WHERE uid > chain.uid) FROM chain WHERE uid IS NOT NULL) "
    "SELECT e.uid, node_id, seq, as_of_ms, MAX(heard_ms, at_ms), closed FROM chain CROSS JOIN entry e "
    "ON e.uid = chain.uid AND e.seq = (SELECT MAX(seq) FROM entry WHERE uid = chain.uid) "
    "WHERE e.uid NOT IN (SELECT uid FROM log) LIMIT ?2";
constexpr std::string_view kUnarchive =
    "INSERT OR IGNORE INTO log SELECT uid, node_id, seq, as_of_ms, heard_ms, closed, seq FROM entry WHERE uid = ?1 "
    "ORDER BY seq DESC LIMIT 1";
constexpr std::string_view kArchivedSeq =
    "SELECT COALESCE((SELECT archived_seq FROM log WHERE uid = ?1), (SELECT MAX(seq) FROM entry WHERE uid = ?1), 0)";
constexpr std::string_view kPutEntry =
    "INSERT INTO entry VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14, ?15, 0, 0, 0)";
// A prune may have deleted the entry.
constexpr std::string_view kSupersedes =
    "SELECT 1 WHERE NOT EXISTS (SELECT 1 FROM log WHERE uid = ?1) AND (?2 < (SELECT MIN(seq) FROM entry WHERE uid = "
    "?1) OR ?3 = (SELECT hash FROM entry WHERE uid = ?1 AND seq = ?2))";
constexpr size_t kAllLogs = INT32_MAX;
constexpr size_t kEntryOverheadBytes = 96;  // numbers, hash and framing
// Places in ChainEntry::texts.
constexpr size_t kActionText = 1;
constexpr size_t kKindText = 2;
constexpr size_t kIdText = 3;

absl::StatusOr<std::vector<CopiedLog>> ReadLogs(sqlite::Statement& s) {
  std::vector<CopiedLog> logs;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, s.Step());
    if (!more) {
      return logs;
    }
    logs.push_back(
        {std::string(s.Text(0)), std::string(s.Text(1)), s.Int64(2), s.Int64(3), s.Int64(4), s.Int64(5) != 0});
  }
}

absl::StatusOr<Excerpt> ReadExcerpt(sqlite::Statement& rows, size_t bytes_max) {
  Excerpt excerpt;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, rows.Step());
    if (!more || excerpt.bytes >= bytes_max) {
      excerpt.to_end = !more;
      return excerpt;
    }
    ChainEntry entry{rows.Int64(0), rows.Int64(1), rows.Int64(2) != 0, rows.Int64(3), std::string(rows.Blob(4)), {}};
    int column = 5;
    for (std::string& text : entry.texts) {
      text = rows.Text(column++);
      excerpt.bytes += text.size();
    }
    excerpt.bytes += kEntryOverheadBytes;
    excerpt.entries.push_back(std::move(entry));
  }
}

}  // namespace

absl::StatusOr<Excerpt> ReadAfter(sqlite::Database& db, int64_t seq, size_t bytes_max) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement rows, db.Prepare(kEntriesAfter));
  return ReadExcerpt(rows.Bind(1, seq), bytes_max);
}

uint64_t DigestOf(const CopiedLog& log) {
  return std::hash<std::string>()(log.uid + " " + std::to_string(log.last_seq) + (log.closed ? "." : ""));
}

absl::StatusOr<std::vector<CopiedLog>> Copies::RecentLogs() {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, db_.Prepare(kRecentLogs));
  return ReadLogs(s);
}

absl::StatusOr<std::vector<CopiedLog>> Copies::ArchivedLogs(const std::string& after_uid, size_t limit) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, db_.Prepare(kArchivedLogs));
  return ReadLogs(s.BindText(1, after_uid).Bind(2, static_cast<int64_t>(limit)));
}

absl::StatusOr<std::vector<CopiedLog>> Copies::LogsAfter(const std::string& uid, size_t limit) {
  AURORA_ASSIGN_OR_RETURN(std::vector<CopiedLog> logs, ArchivedLogs(uid, limit));
  AURORA_ASSIGN_OR_RETURN(const std::vector<CopiedLog> recent, RecentLogs());
  std::ranges::copy_if(recent, std::back_inserter(logs), [&uid](const CopiedLog& log) { return log.uid > uid; });
  std::ranges::sort(logs, {}, &CopiedLog::uid);
  logs.resize(std::min(logs.size(), limit));
  return logs;
}

absl::StatusOr<std::vector<CopiedLog>> Copies::Logs() {
  AURORA_ASSIGN_OR_RETURN(std::vector<CopiedLog> logs, LogsAfter("", kAllLogs));
  std::ranges::sort(logs, [](const CopiedLog& a, const CopiedLog& b) {
    return std::tie(a.node_id, b.heard_ms) < std::tie(b.node_id, a.heard_ms);
  });
  return logs;
}

absl::StatusOr<uint64_t> Copies::DigestOfArchived() {
  if (!archived_digest_.has_value()) {
    AURORA_ASSIGN_OR_RETURN(const std::vector<CopiedLog> logs, ArchivedLogs("", kAllLogs));
    archived_digest_ = 0;
    for (const CopiedLog& log : logs) {
      *archived_digest_ += DigestOf(log);
    }
  }
  return *archived_digest_;
}

absl::StatusOr<sqlite::Statement*> Copies::Prepared(std::string_view sql) {
  sqlite::Statement& statement = prepared_[sql];
  if (!statement.prepared()) {
    AURORA_ASSIGN_OR_RETURN(statement, db_.Prepare(sql));
  }
  return &statement;
}

absl::Status Copies::Put(const CopiedLog& log, const ChainEntry& entry) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement* const put, Prepared(kPutEntry));
  put->BindText(1, log.uid).Bind(2, entry.seq).Bind(3, entry.previous).Bind(4, entry.later ? 1 : 0);
  put->Bind(5, entry.at_ms).BindBlob(6, entry.hash);
  int parameter = 7;
  for (const std::string& text : entry.texts) {
    put->BindText(parameter++, text);
  }
  AURORA_RETURN_IF_ERROR(put->BindText(parameter, log.node_id).Run());
  if (entry.texts[kKindText] != kPruneKind || entry.texts[kActionText] != kPruneAction) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement prune,
                          db_.Prepare("DELETE FROM entry WHERE uid = ?1 AND seq <= CAST(?2 AS INTEGER) AND seq < ?3"));
  return prune.BindText(1, log.uid).BindText(2, entry.texts[kIdText]).Bind(3, entry.seq).Run();
}

absl::Status Copies::AppendOne(const Continuation& next) {
  const CopiedLog& log = next.log;
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement* const unarchive, Prepared(kUnarchive));
  AURORA_RETURN_IF_ERROR(unarchive->BindText(1, log.uid).Run());
  if (db_.Changes() > 0) {
    archived_digest_.reset();
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement* const last,
                          Prepared("SELECT COALESCE(MAX(seq), 0) FROM entry WHERE uid = ?1"));
  AURORA_RETURN_IF_ERROR(last->BindText(1, log.uid).Step().status());
  int64_t last_seq = last->Int64(0);
  last->Reset();
  for (const ChainEntry& entry : next.entries) {
    if (entry.seq > last_seq) {
      AURORA_RETURN_IF_ERROR(Put(log, entry));
      last_seq = entry.seq;
    }
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement* const put, Prepared(kPutLog));
  put->BindText(1, log.uid).BindText(2, log.node_id).Bind(3, last_seq).Bind(4, log.as_of_ms).Bind(5, log.heard_ms);
  return put->Bind(6, log.closed ? 1 : 0).Run();
}

absl::Status Copies::Append(std::span<const Continuation> logs) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db_));
  for (const Continuation& next : logs) {
    AURORA_RETURN_IF_ERROR(AppendOne(next));
  }
  return std::move(tx).Commit();
}

absl::StatusOr<sqlite::Database*> Copies::Select(const std::string& uid) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement* const select, Prepared("UPDATE selected SET uid = ?1"));
  AURORA_RETURN_IF_ERROR(select->BindText(1, uid).Run());
  return &db_;
}

absl::StatusOr<Excerpt> Copies::EntriesAfter(const std::string& uid, int64_t seq, size_t bytes_max) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement* const rows, Prepared(kCopiedEntriesAfter));
  const sqlite::ResetGuard reset(*rows);
  return ReadExcerpt(rows->BindText(1, uid).Bind(2, seq), bytes_max);
}

absl::Status Copies::Archive(int64_t before_ms) {
  const std::string due = "(SELECT uid FROM log WHERE heard_ms < " + std::to_string(before_ms) +
                          " ORDER BY heard_ms DESC, uid LIMIT -1 OFFSET " + std::to_string(kFormerLogsMax) + ")";
  AURORA_ASSIGN_OR_RETURN(const int64_t count, db_.QueryInt64("SELECT COUNT(*) FROM " + due));
  if (count == 0) {
    return absl::OkStatus();
  }
  archived_digest_.reset();
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db_));
  AURORA_RETURN_IF_ERROR(db_.Execute(
      "UPDATE entry SET (node_id, as_of_ms, heard_ms, closed) = (SELECT node_id, as_of_ms, heard_ms, closed FROM log "
      "WHERE uid = entry.uid) WHERE rowid IN (SELECT e.rowid FROM log CROSS JOIN entry e ON e.uid = log.uid AND "
      "e.seq = log.last_seq WHERE log.uid IN " +
      due + "); DELETE FROM log WHERE uid IN " + due));
  return std::move(tx).Commit();
}

absl::StatusOr<std::optional<Mark>> Copies::MarkOf(const std::string& uid) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement* const s, Prepared(kArchivedSeq));
  const sqlite::ResetGuard reset(*s);
  AURORA_RETURN_IF_ERROR(s->BindText(1, uid).Step().status());
  return MarkAt(uid, s->Int64(0));
}

absl::StatusOr<std::optional<Mark>> Copies::MarkAt(const std::string& uid, int64_t seq) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement* const s,
                          Prepared("SELECT node_id, hash, at_ms FROM entry WHERE uid = ?1 AND seq = ?2"));
  const sqlite::ResetGuard reset(*s);
  AURORA_ASSIGN_OR_RETURN(const bool found, s->BindText(1, uid).Bind(2, seq).Step());
  if (!found) {
    return std::nullopt;
  }
  return Mark{uid, std::string(s->Text(0)), seq, std::string(s->Blob(1)), s->Int64(2), ""};
}

absl::StatusOr<bool> Copies::Supersedes(const Mark& mark) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement* const s, Prepared(kSupersedes));
  const sqlite::ResetGuard reset(*s);
  return s->BindText(1, mark.node_uid).Bind(2, mark.seq).BindBlob(3, mark.hash).Step();
}

absl::Status Copies::Prune(int64_t before_ms) {
  AURORA_ASSIGN_OR_RETURN(const std::vector<CopiedLog> logs, Logs());
  archived_digest_.reset();
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db_));
  for (const char* const sql : {"DELETE FROM entry WHERE uid = ?1", "DELETE FROM log WHERE uid = ?1"}) {
    AURORA_ASSIGN_OR_RETURN(sqlite::Statement remove, db_.Prepare(sql));
    for (const CopiedLog& log : logs) {
      AURORA_RETURN_IF_ERROR(log.heard_ms < before_ms ? remove.BindText(1, log.uid).Run() : absl::OkStatus());
    }
  }
  return std::move(tx).Commit();
}

}  // namespace aurora::audit
