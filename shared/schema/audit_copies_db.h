// audit_copies.db: copies of the audit logs of the other nodes, so that a log outlasts its node. The control plane
// writes and reads it. Thread: none of its own. Tables (DDL is in audit_copies_db.cc):
//    log(uid, node_id, last_seq, as_of_ms, heard_ms, closed, archived_seq)
//    entry(uid, seq, ..., node_id, as_of_ms, heard_ms, closed)    ...: the columns of audit_admin and audit_link
// An archived log has no row in `log`; its last entry has the last three columns instead. If its node returns,
// archived_seq names that entry.
// The temporary views audit_admin and audit_link show the log whose uid is in the temporary table `selected`, so that
// the queries of a node's own log work on a copy too.
// If the file is deleted, the copies are fetched again from the other nodes. Errors: as in aurora_db.h.
#pragma once

#include <string_view>

#include "absl/status/statusor.h"
#include "shared/sqlite/database.h"

namespace aurora::schema {

absl::StatusOr<sqlite::Database> OpenAuditCopies(std::string_view path);

}  // namespace aurora::schema
