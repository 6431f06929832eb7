// What follows when an entity gets another name or scope, or is deleted. Source: docs/reference/admin-api.md#edits.
// Internal to controlplane/admin/handlers. Thread: the store's, before the old row is deleted.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "controlplane/admin/handlers/deps.h"

namespace aurora::admin {

// A warning that begins with this is a problem in a plan, so that a person is asked first.
inline constexpr std::string_view kOldNameInUse = "the old name is still in use: ";

// Lets the edit of a new row keep the secrets of `old` under the same rules as an edit of that row itself.
store::Edit KeepingSecretsOf(const Deps& deps, const store::Entry& old, store::Edit edit);

// Returns "Provider a is used by …"; "" if nothing refers to the entity.
absl::StatusOr<std::string> DescribeDependents(const Deps& deps, store::Reader& reader, const store::Entry& entity);

// Says what does not move with the entity.
absl::StatusOr<std::vector<std::string>> WarningsOfMove(const Deps& deps, store::Reader& reader,
                                                        const store::Entry& old);

}  // namespace aurora::admin
