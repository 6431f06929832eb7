// Whether the policy is still what the author of an edit has seen. Source: docs/reference/admin-api.md#edits. Internal
// to controlplane/admin/handlers. Thread: the store's, in the transaction of the edit.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "controlplane/admin/handlers/edits/edit.h"

namespace aurora::admin {

// Returns Aborted if the entity has changed, and AlreadyExists if another one has its new name. `old`: the row of
// `edit.old_id`, which the caller must be allowed to read.
absl::Status FindEditConflict(const Deps& deps, const Caller& caller, store::Reader& reader, const ParsedEdit& edit,
                              const std::optional<store::Entry>& old, int64_t now_ms);

}  // namespace aurora::admin
