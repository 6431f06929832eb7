// Deletes the cursors of peers that are gone, so that the table does not grow with every node that ever joined. A peer
// that returns without a cursor is read from the beginning of its feed.
// Thread: the store's, inside a transaction. Errors: SQLite's.
#pragma once

#include <cstddef>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "shared/sqlite/database.h"

namespace aurora::store {

inline constexpr size_t kFormerPeersKept = 32;

// Keeps the cursors of `peer_uids`, and of the kFormerPeersKept other peers that started last.
absl::Status ForgetFormerPeers(sqlite::Database& db, const std::set<std::string>& peer_uids);

}  // namespace aurora::store
