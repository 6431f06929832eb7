// Finds the nodes whose rows a result from the request logs lacks although no query has failed. The usage totals
// outlast nodes and disks, so their spans show which rows once existed.
// Source: docs/internals/request-log.md#missing-rows.
// Thread: that of the database. Errors: those of SQLite.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "aurora/v1/admin.pb.h"
#include "controlplane/admin/sums/intervals.h"
#include "shared/sqlite/database.h"

namespace aurora::traffic {

// Earlier ones share one part, with the node id "(N more)".
inline constexpr size_t kGoneNodesNamedMax = 32;

// What a query has found in the bucket. It is empty if there is none.
struct ArchivedNodes {
  std::map<std::string, int64_t> last_ids = {};  // of each node's rows
  std::set<std::string> damaged = {};            // the nodes with a piece that could not be read
  absl::Status problem = {};                     // why the bucket was not read in full
};

// Marks the nodes whose logs no longer have the rows with these ids. With `add_former` it also adds the nodes that had
// such rows and were not asked, the latest first. Rows that the bucket has supplied are not missing.
absl::Status NoteGoneRows(sqlite::Database& sums_db, sums::Interval ids, bool add_former,
                          std::vector<v1::NodePart>* nodes, const ArchivedNodes& archived = {});

}  // namespace aurora::traffic
