// usage_totals.db: hourly sums of what each node of the cluster has served, this one included. They outlast a node that
// is down or was removed. The control plane writes and reads it. Source: docs/usage.md#nodes-that-do-not-answer.
// Thread: none of its own. Tables (DDL is in totals_db.cc):
//    node(uid, node_id, revision, as_of_ms, heard_ms, last_id)   last_id: of this node's usage, as far as it is counted
//    total(node_uid, hour, auth_key_id, ..., revision)           hour: since 1970; revision: unique for its node
//    origin(uid, since_ms)                                       when the first request of a node ended, if known
// The file may be deleted at any time: this node counts its usage again, and asks the others. Errors: as in
// aurora_db.h.
#pragma once

#include <string_view>

#include "absl/status/statusor.h"
#include "shared/sqlite/database.h"

namespace aurora::schema {

absl::StatusOr<sqlite::Database> OpenTotals(std::string_view path);

}  // namespace aurora::schema
