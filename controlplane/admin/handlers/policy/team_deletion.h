// A team's keys must not outlive its rules unnoticed. Source: docs/reference/teams-and-people.md. Internal to
// controlplane/admin/handlers. Thread and errors: controlplane/admin/handlers/handlers.h.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/policy/store/store.h"

namespace aurora::admin {

// Fails if keys at or below the team's path still work, unless the request disables them in the same change.
void DeleteTeam(const Deps& deps, const Caller& caller, const std::string& path, const v1::DeleteEntityRequest& request,
                Reply<v1::DeleteEntityResponse> reply);

enum class KeysOfTeam : uint8_t { kMustNotWork, kDisable };
// The part of that deletion which follows the write of the team. Returns whether it has disabled a key.
absl::StatusOr<bool> StopKeysOfTeam(const store::Transaction& tx, const Caller& caller, const std::string& path,
                                    KeysOfTeam wanted, int64_t now_ms);

// Returns why an apply may not prune the team, or "". It runs in the transaction, after keys have been pruned.
absl::StatusOr<std::string> WhyTeamIsNotPruned(store::Reader& reader, const std::string& path, int64_t now_ms);

}  // namespace aurora::admin
