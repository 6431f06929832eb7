// election.db: this node's identity and what it has promised to others. Only the control plane writes it, with
// synchronous=FULL. Source: docs/internals/founding.md, docs/internals/failover.md. Thread: none of its own.
// Tables (DDL is in election_db.cc):
//    meta(key, value)        node_uid, cluster_id, incarnation, the proposal's id and round, election_*
//    founder(position, ...)  founders of the present proposal, later of the cluster; position 0 made it
//    voter(position, ...)    the voters, by node id; meta holds term, vote and the config's id
//    peer, removed_node      members as last known; nodes that operators removed
//    gossip_key(position, ...)  changes to the keyring made at run time; encrypted if there is a key for it
//    peer_proof              written only for a rollback to 0.6.0
//    join_token, join_token_use  the members' keys, encrypted if there is a key for it; up to 0.6.0 also join tokens
// The file is never restored from a backup, because an old copy would break promises. Errors: as in aurora_db.h.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"
#include "shared/sqlite/database.h"

namespace aurora::schema {

inline constexpr int64_t kElectionVersion = 2;

// Creates and migrates. `vfs`: for tests.
absl::StatusOr<sqlite::Database> OpenElection(std::string_view path, std::string_view vfs = "");

}  // namespace aurora::schema
