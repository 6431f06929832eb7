#include "controlplane/policy/audit/log.h"

#include <string>
#include <string_view>

#include "controlplane/policy/audit/chain.h"
#include "shared/base/status.h"

namespace aurora::audit {
namespace {

// Cuts between two characters, and says so.
std::string_view Cut(std::string_view value) {
  if (value.size() <= kValueMax) {
    return value;
  }
  size_t end = kValueMax;
  while (end > 0 && (static_cast<unsigned char>(value[end]) & 0xc0U) == 0x80U) {
    --end;
  }
  return value.substr(0, end);
}

}  // namespace

absl::StatusOr<Log> Log::Open(sqlite::Database* db) {
  Log log(db);
  AURORA_ASSIGN_OR_RETURN(log.put_entry_,
                          db->Prepare("INSERT INTO audit_admin (at_ms, actor, action, kind, id, detail) "
                                      "VALUES (?1, ?2, ?3, ?4, ?5, ?6)"));
  AURORA_ASSIGN_OR_RETURN(log.put_link_,
                          db->Prepare("INSERT INTO audit_link (seq, previous, hash, later, address, value_before, "
                                      "value_after) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)"));
  AURORA_ASSIGN_OR_RETURN(log.last_, db->Prepare("SELECT seq, hash FROM audit_link ORDER BY seq DESC LIMIT 1"));
  AURORA_RETURN_IF_ERROR(log.LinkOlder());
  return log;
}

absl::Status Log::LinkOlder() {
  AURORA_ASSIGN_OR_RETURN(const int64_t linked, db_->QueryInt64("SELECT COALESCE(MAX(seq), 0) FROM audit_link"));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement rows,
                          db_->Prepare("SELECT seq, at_ms, actor, action, kind, id, detail FROM audit_admin "
                                       "WHERE seq > ?1 ORDER BY seq"));
  rows.Bind(1, linked);
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, rows.Step());
    if (!more) {
      return absl::OkStatus();
    }
    Entry entry;
    entry.actor = rows.Text(2);
    entry.action = rows.Text(3);
    entry.kind = rows.Text(4);
    entry.id = rows.Text(5);
    entry.detail = rows.Text(6);
    AURORA_RETURN_IF_ERROR(PutLink(entry, rows.Int64(1), rows.Int64(0), true));
  }
}

absl::Status Log::Append(const Entry& entry, int64_t at_ms) {
  put_entry_.Bind(1, at_ms).BindText(2, entry.actor).BindText(3, entry.action).BindText(4, entry.kind);
  AURORA_RETURN_IF_ERROR(put_entry_.BindText(5, entry.id).BindText(6, entry.detail).Run());
  return PutLink(entry, at_ms, db_->LastInsertRowid(), false);
}

// The last link is read each time, because a transaction may have been undone since.
absl::Status Log::PutLink(const Entry& entry, int64_t at_ms, int64_t seq, bool later) {
  Link link{seq, 0, later ? 1 : 0, at_ms, {}};
  std::string hash;
  {
    const sqlite::ResetGuard reset(last_);
    AURORA_ASSIGN_OR_RETURN(const bool there, last_.Step());
    if (there) {
      link.previous = last_.Int64(0);
      hash = last_.Blob(1);
    }
  }
  const std::string_view before = Cut(entry.before);
  const std::string_view after = Cut(entry.after);
  link.texts = {entry.actor, entry.action, entry.kind, entry.id, entry.detail, entry.address, before, after};
  hash = HashOf(hash, link);
  put_link_.Bind(1, seq).Bind(2, link.previous).BindBlob(3, hash).Bind(4, link.later).BindText(5, entry.address);
  return put_link_.BindText(6, before).BindText(7, after).Run();
}

absl::StatusOr<int64_t> Log::Prune(int64_t before_ms, int64_t now_ms) {
  // Otherwise every former hub would keep its mark for ever. A node that is still there gets a new one.
  AURORA_RETURN_IF_ERROR(db_->Execute("DELETE FROM audit_mark WHERE at_ms < " + std::to_string(before_ms)));
  int64_t count = 0;
  Entry note;
  {
    AURORA_ASSIGN_OR_RETURN(sqlite::Statement oldest,
                            db_->Prepare("SELECT l.seq, a.at_ms, l.hash FROM audit_link l JOIN audit_admin a "
                                         "ON a.seq = l.seq WHERE l.seq < (SELECT MAX(seq) FROM audit_link) "
                                         "ORDER BY l.seq LIMIT ?1"));
    oldest.Bind(1, kPrunedMax);
    while (true) {
      AURORA_ASSIGN_OR_RETURN(const bool more, oldest.Step());
      if (!more || oldest.Int64(1) >= before_ms) {
        break;
      }
      note.id = std::to_string(oldest.Int64(0));
      note.detail = ToHex(oldest.Blob(2));
      ++count;
    }
  }
  if (count == 0) {
    return 0;
  }
  AURORA_RETURN_IF_ERROR(db_->Execute("DELETE FROM audit_admin WHERE seq <= " + note.id));
  AURORA_RETURN_IF_ERROR(db_->Execute("DELETE FROM audit_link WHERE seq <= " + note.id));
  note.actor = "node";
  note.action = kPruneAction;
  note.kind = kPruneKind;
  note.detail += " is the hash of the last of " + std::to_string(count) + " deleted entries";
  AURORA_RETURN_IF_ERROR(Append(note, now_ms));
  return count;
}

}  // namespace aurora::audit
