// SyncJournal: makes the commits of a WAL database with Synchronous::kNormal survive a power failure.
// Thread: that of the database. Errors: Internal with the system's message.
#pragma once

#include "absl/status/status.h"
#include "shared/sqlite/database.h"

namespace aurora::sqlite {

absl::Status SyncJournal(const Database& db);

}  // namespace aurora::sqlite
