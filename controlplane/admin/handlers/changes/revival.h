// Finds the credentials that an earlier value would put back into use. Any of them may have been withdrawn because it
// leaked. Source: docs/reference/undo.md#undo. Thread: stateless.
#pragma once

#include <cstdint>

#include "controlplane/admin/handlers/deps.h"
#include "controlplane/policy/store/reader.h"

namespace aurora::admin {

// Returns true if `one` has a stored secret that `other` lacks. A secret that was only encrypted again is the same.
bool HasOtherSecret(const Deps& deps, const store::Entry& one, const store::Entry& other);

// Returns true if the entry is an API key that is disabled or has expired, and that would work after the write.
bool RevivesKey(const store::Entry& entry, const replication::Write& write, int64_t now_ms);

}  // namespace aurora::admin
