// Which keys may run and list a tuned model. Source: docs/reference/stored-objects.md#tuned-models. Thread: pure.
// Bounds: one lookup, and nothing is allocated. Always: while no key has a user path, every key may.
#pragma once

#include <string_view>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/routing/auth/access.h"

namespace aurora::policy {

// Whether a key at this path is in, below or above the team that owns a model. `is_persons_path`: the path ends in the
// name of the key's owner.
bool IsInTeamOfModel(std::string_view key_path, bool is_persons_path, std::string_view team);

// Returns true if the target is a tuned model of another team, and the request names no alias that shares it.
bool IsTunedByOthers(const model::AuthKey& key, const model::Catalog& catalog, const Target& target);

// Returns true for a tuned model without an owner that only its provider's list has. It may be the result of another
// team's job that has not been read yet, so the key may run it by its name but must not learn that name.
bool IsHiddenFromLists(const model::AuthKey& key, const model::Catalog& catalog, const model::Model& model);

}  // namespace aurora::policy
