// Keeps the process alive when a write to SQLite's mapped -shm file faults. The kernel raises SIGBUS for that once the
// file or its file system has become read-only. The handler replaces the mapping with a private one, so that the
// running statement can end. From then on the database fails every statement, until all of this process's connections
// to it are closed. Internal to shared/sqlite.
// Thread: any. Bounds: 256 mappings are guarded at a time. Always: any other SIGBUS has its former effect.
#pragma once

#include "absl/status/status.h"

struct sqlite3;

namespace aurora::sqlite {

// Call it before the first database is opened. Further calls do nothing.
void GuardMappings();
// Internal if the mapping of this database has faulted. Without any fault in the process it costs one atomic load.
absl::Status CheckMapping(sqlite3* db);

}  // namespace aurora::sqlite
