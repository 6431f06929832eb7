// usage_totals.db: the hourly sums that version 0.2.0 has stored. The control plane imports and then deletes the file
// (controlplane/admin/usage/hourly_totals.h).
// Thread: none of its own. Tables (DDL is in totals_db.cc):
//    node(uid, node_id, revision, as_of_ms, heard_ms, last_id)   last_id: of this node's usage, as far as it is counted
//    total(node_uid, hour, auth_key_id, ..., revision)           hour: since 1970; revision: unique for its node
// Errors: as in aurora_db.h.
#pragma once

#include <string_view>

#include "absl/status/statusor.h"
#include "shared/sqlite/database.h"

namespace aurora::schema {

absl::StatusOr<sqlite::Database> OpenTotals(std::string_view path);

}  // namespace aurora::schema
