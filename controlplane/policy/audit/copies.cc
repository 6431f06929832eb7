#include "controlplane/policy/audit/copies.h"

#include <string_view>

#include "controlplane/policy/audit/log.h"
#include "shared/base/status.h"

namespace aurora::audit {
namespace {

constexpr std::string_view kEntriesAfter =
    "SELECT l.seq, l.previous, l.later, a.at_ms, l.hash, a.actor, a.action, a.kind, a.id, a.detail, l.address, "
    "l.value_before, l.value_after FROM audit_link l JOIN audit_admin a ON a.seq = l.seq WHERE l.seq > ?1 "
    "ORDER BY l.seq";
// The newer report decides whether a log is closed: a node may start again.
constexpr std::string_view kPutLog =
    "INSERT INTO log VALUES (?1, ?2, ?3, ?4, ?5, ?6) ON CONFLICT (uid) DO UPDATE SET node_id = ?2, last_seq = ?3, "
    "as_of_ms = MAX(as_of_ms, ?4), heard_ms = MAX(heard_ms, ?5), "
    "closed = CASE WHEN ?4 >= as_of_ms OR ?3 > last_seq THEN ?6 ELSE closed END";
// Most nodes that come and go never write an entry. The newest stay, so that `audit verify` can name them.
constexpr std::string_view kForgetEmptyLogs =
    "DELETE FROM log WHERE uid IN (SELECT uid FROM log WHERE last_seq = 0 AND heard_ms < ?1 "
    "ORDER BY heard_ms DESC LIMIT -1 OFFSET 32)";
constexpr int64_t kSilentMs = 60'000;
constexpr size_t kEntryOverheadBytes = 96;  // numbers, hash and framing
// Places in ChainEntry::texts.
constexpr size_t kActionText = 1;
constexpr size_t kKindText = 2;
constexpr size_t kIdText = 3;

}  // namespace

absl::StatusOr<Excerpt> ReadAfter(sqlite::Database& db, int64_t seq, size_t bytes_max) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement rows, db.Prepare(kEntriesAfter));
  rows.Bind(1, seq);
  Excerpt excerpt;
  while (excerpt.bytes < bytes_max) {
    AURORA_ASSIGN_OR_RETURN(const bool more, rows.Step());
    if (!more) {
      excerpt.to_end = true;
      break;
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
  return excerpt;
}

absl::StatusOr<std::vector<CopiedLog>> Copies::Logs() {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          db_.Prepare("SELECT uid, node_id, last_seq, as_of_ms, heard_ms, closed FROM log "
                                      "ORDER BY node_id, heard_ms DESC"));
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

absl::Status Copies::Put(const std::string& uid, const ChainEntry& entry) {
  AURORA_ASSIGN_OR_RETURN(
      sqlite::Statement put,
      db_.Prepare("INSERT INTO entry VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14)"));
  put.BindText(1, uid).Bind(2, entry.seq).Bind(3, entry.previous).Bind(4, entry.later ? 1 : 0);
  put.Bind(5, entry.at_ms).BindBlob(6, entry.hash);
  int parameter = 7;
  for (const std::string& text : entry.texts) {
    put.BindText(parameter++, text);
  }
  AURORA_RETURN_IF_ERROR(put.Run());
  if (entry.texts[kKindText] != kPruneKind || entry.texts[kActionText] != kPruneAction) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement prune,
                          db_.Prepare("DELETE FROM entry WHERE uid = ?1 AND seq <= CAST(?2 AS INTEGER) AND seq < ?3"));
  return prune.BindText(1, uid).BindText(2, entry.texts[kIdText]).Bind(3, entry.seq).Run();
}

absl::Status Copies::Append(const CopiedLog& log, std::span<const ChainEntry> entries) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db_));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement last,
                          db_.Prepare("SELECT COALESCE(MAX(seq), 0) FROM entry WHERE uid = ?1"));
  AURORA_RETURN_IF_ERROR(last.BindText(1, log.uid).Step().status());
  int64_t last_seq = last.Int64(0);
  last.Reset();
  for (const ChainEntry& entry : entries) {
    if (entry.seq > last_seq) {
      AURORA_RETURN_IF_ERROR(Put(log.uid, entry));
      last_seq = entry.seq;
    }
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement put, db_.Prepare(kPutLog));
  put.BindText(1, log.uid).BindText(2, log.node_id).Bind(3, last_seq).Bind(4, log.as_of_ms).Bind(5, log.heard_ms);
  AURORA_RETURN_IF_ERROR(put.Bind(6, log.closed ? 1 : 0).Run());
  if (last_seq == 0) {
    AURORA_ASSIGN_OR_RETURN(sqlite::Statement forget, db_.Prepare(kForgetEmptyLogs));
    AURORA_RETURN_IF_ERROR(forget.Bind(1, log.heard_ms - kSilentMs).Run());
  }
  return std::move(tx).Commit();
}

absl::StatusOr<sqlite::Database*> Copies::Select(const std::string& uid) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, db_.Prepare("UPDATE selected SET uid = ?1"));
  AURORA_RETURN_IF_ERROR(s.BindText(1, uid).Run());
  return &db_;
}

absl::Status Copies::Prune(int64_t before_ms) {
  const std::string old = "FROM log WHERE heard_ms < " + std::to_string(before_ms);
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db_));
  AURORA_RETURN_IF_ERROR(db_.Execute("DELETE FROM entry WHERE uid IN (SELECT uid " + old + "); DELETE " + old));
  return std::move(tx).Commit();
}

}  // namespace aurora::audit
