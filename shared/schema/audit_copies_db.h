// audit_copies.db: copies of the audit logs of the other nodes, so that a log outlasts its node. The control plane
// writes and reads it. Thread: none of its own. Tables (DDL is in audit_copies_db.cc):
//    log(uid, node_id, last_seq, as_of_ms, heard_ms, closed)
//    entry(uid, seq, ...)    the columns of audit_admin and audit_link in aurora.db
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
