// traffic_index.db: the index of the usage rows in traffic.db. Only the control plane uses it, and rebuilds it if it is
// lost. Source: docs/internals/request-log.md. Thread: none of its own. Errors: as in aurora_db.h.
// Tables:
//    segment(first_id, last_id, ...)   consecutive batches of one day; the stamps are those of usage_stamp
//    posting(segment, term, row_id, more_ids)   the rows with a request id, session or path; more_ids has 8 bytes for
//    each.
//        The term "n" has instead the number of rows that a step has indexed with their paths.
//    session_sums(segment, cells)   controlplane/admin/sums/cells.h
//    caller(auth_key_id, user_path, day)   each pair that occurs, with its last day
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "shared/sqlite/database.h"

namespace aurora::schema {

std::string TrafficIndexPath(std::string_view traffic_path);
absl::StatusOr<sqlite::Database> OpenTrafficIndex(std::string_view path);
absl::StatusOr<sqlite::Database> OpenTrafficIndexForRead(std::string_view path);

// An indexed expression for the table `caller`: the last segment of its path in lower case. It is '' if the path is not
// ASCII, because SQLite knows no other letters.
inline constexpr std::string_view kPersonOfCaller =
    "iif(user_path GLOB '*[^ -~]*', '', "
    "lower(substr(user_path, 1 + length(rtrim(user_path, replace(user_path, '/', ''))))))";

}  // namespace aurora::schema
