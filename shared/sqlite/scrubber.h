// Scrubber: removes what deleted rows have left in a database file and its journal, while the database is in use.
// With secure_delete, SQLite zeroes free pages and deleted cells. But a page that it rebuilds keeps old copies of cells
// in its unallocated space, and the journal keeps old pages. VACUUM would need a second copy of the file, and would
// block the writer for minutes. Source: sqlite.org/fileformat.html, "B-tree Pages".
// Thread: the database's. Bounds: a step reads 8 MiB, and waits for no reader. Errors: SQLite's, as Status.
// Requires: WAL mode and secure_delete. Between the steps, rows may be added but neither changed nor deleted, because
// SQLite could then renumber pages. Always: it changes only bytes that SQLite never reads, so a crash does no harm.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "shared/sqlite/database.h"

namespace aurora::sqlite {

class Scrubber {
 public:
  // Call it outside a transaction, until it returns true.
  absl::StatusOr<bool> Step(Database& db);

 private:
  absl::Status ScrubSomePages(Database& db);

  int64_t last_page_ = INT64_MAX;  // The pages behind it are done.
};

}  // namespace aurora::sqlite
