#include "controlplane/policy/audit/query.h"

#include "shared/base/status.h"

namespace aurora::audit {
namespace {

// People know a key by its name, not by its id. So the name that it had stands in `detail`, and finds it too.
// A credit shows its amount and reason there.
constexpr std::string_view kList =
    "SELECT a.seq, a.at_ms, a.actor, a.action, a.kind, a.id, "
    "CASE WHEN a.kind = 'Credit' AND json_valid(l.value_after) THEN printf('%.15g USD: %s%s', "
    "json_extract(l.value_after, '$.amount_usd'), json_extract(l.value_after, '$.reason'), "
    "'; ' || NULLIF(a.detail, '')) WHEN a.kind != 'AuthKey' OR a.detail != '' "
    "THEN a.detail WHEN json_valid(l.value_after) THEN json_extract(l.value_after, '$.name') "
    "WHEN json_valid(l.value_before) THEN json_extract(l.value_before, '$.name') ELSE '' END AS shown, "
    "COALESCE(l.address, '') "
    "FROM audit_admin a LEFT JOIN audit_link l ON l.seq = a.seq "
    "WHERE a.at_ms >= ?1 AND a.at_ms < ?2 AND (a.at_ms, a.seq) < (?3, ?4) AND a.seq < ?5 "
    "AND (?6 = '' OR instr(lower(a.actor), lower(?6)) > 0) AND (?7 = '' OR a.kind = ?7 COLLATE NOCASE) "
    "AND (?8 = '' OR a.id = ?8 OR (a.kind = 'AuthKey' AND shown = ?8) OR (?10 AND a.id GLOB 'key:*')) "
    "ORDER BY a.at_ms DESC, a.seq DESC LIMIT ?9";
constexpr std::string_view kGet =
    "SELECT a.seq, a.at_ms, a.actor, a.action, a.kind, a.id, a.detail, l.address, l.value_before, l.value_after, "
    "l.hash, l.later FROM audit_admin a JOIN audit_link l ON l.seq = a.seq WHERE a.seq = ?1";

Entry ReadEntry(const sqlite::Statement& row) {
  Entry entry;
  entry.seq = row.Int64(0);
  entry.at_ms = row.Int64(1);
  int column = 2;
  for (std::string* text : {&entry.actor, &entry.action, &entry.kind, &entry.id, &entry.detail, &entry.address}) {
    *text = row.Text(column++);
  }
  return entry;
}

}  // namespace

absl::StatusOr<Lister> Lister::Open(sqlite::Database& db) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement list, db.Prepare(kList));
  return Lister(std::move(list));
}

absl::StatusOr<std::vector<Entry>> Lister::List(const Filter& filter, size_t limit) {
  list_.Bind(1, filter.since_ms).Bind(2, filter.until_ms).Bind(3, filter.before_ms).Bind(4, filter.before_seq);
  list_.Bind(5, filter.seq_below).BindText(6, filter.actor).BindText(7, filter.kind).BindText(8, filter.id);
  list_.Bind(9, static_cast<int64_t>(limit)).Bind(10, int64_t{filter.or_key_scopes ? 1 : 0});
  std::vector<Entry> entries;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, list_.Step());
    if (!more) {
      return entries;
    }
    entries.push_back(ReadEntry(list_));
  }
}

absl::StatusOr<Linked> Get(sqlite::Database& db, int64_t seq) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, db.Prepare(kGet));
  AURORA_ASSIGN_OR_RETURN(const bool there, s.Bind(1, seq).Step());
  if (!there) {
    return NotFound("seq: " + std::to_string(seq) + " is not in the audit log of this node");
  }
  Linked linked{ReadEntry(s), std::string(s.Blob(10)), s.Int64(11) != 0};
  linked.entry.before = s.Text(8);
  linked.entry.after = s.Text(9);
  return linked;
}

absl::StatusOr<Mark> Newest(sqlite::Database& db) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          db.Prepare("SELECT seq, hash FROM audit_link ORDER BY seq DESC LIMIT 1"));
  AURORA_ASSIGN_OR_RETURN(const bool there, s.Step());
  Mark mark;
  if (there) {
    mark.seq = s.Int64(0);
    mark.hash = s.Blob(1);
  }
  return mark;
}

absl::StatusOr<std::string> HashAt(sqlite::Database& db, int64_t seq) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, db.Prepare("SELECT hash FROM audit_link WHERE seq = ?1"));
  AURORA_ASSIGN_OR_RETURN(const bool there, s.Bind(1, seq).Step());
  return there ? std::string(s.Blob(0)) : "";
}

absl::StatusOr<std::vector<Mark>> Marks(sqlite::Database& db) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          db.Prepare("SELECT node_uid, node_id, seq, hash, at_ms FROM audit_mark ORDER BY node_uid"));
  std::vector<Mark> marks;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, s.Step());
    if (!more) {
      return marks;
    }
    marks.push_back(
        {std::string(s.Text(0)), std::string(s.Text(1)), s.Int64(2), std::string(s.Blob(3)), s.Int64(4), ""});
  }
}

absl::Status Remember(sqlite::Database& db, const std::vector<Mark>& marks) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          db.Prepare("INSERT INTO audit_mark (node_uid, node_id, seq, hash, at_ms) VALUES "
                                     "(?1, ?2, ?3, ?4, ?5) ON CONFLICT (node_uid) DO UPDATE SET node_id = ?2, "
                                     "seq = ?3, hash = ?4, at_ms = ?5"));
  for (const Mark& mark : marks) {
    s.BindText(1, mark.node_uid).BindText(2, mark.node_id).Bind(3, mark.seq).BindBlob(4, mark.hash).Bind(5, mark.at_ms);
    AURORA_RETURN_IF_ERROR(s.Run());
  }
  return absl::OkStatus();
}

absl::Status Forget(sqlite::Database& db, const std::vector<Mark>& marks) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, db.Prepare("DELETE FROM audit_mark WHERE node_uid = ?1"));
  for (const Mark& mark : marks) {
    AURORA_RETURN_IF_ERROR(s.BindText(1, mark.node_uid).Run());
  }
  return absl::OkStatus();
}

}  // namespace aurora::audit
