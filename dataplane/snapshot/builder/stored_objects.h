// Applies the rows of the kinds StoredObject and ObjectKey to the registry of owners.
// Thread: the reader thread. Errors: none; the control plane has validated the values.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/limits/config/spending.h"
#include "dataplane/objects/registry/registry.h"

namespace aurora::snapshot {

// `resolved` absent: the row is deleted.
void ApplyStoredObject(std::string_view id, std::optional<std::string_view> resolved, objects::RegistryBuilder& to);
void ApplyObjectKey(std::string_view id, std::optional<std::string_view> resolved, objects::RegistryBuilder& to);

// Routing decides about tuned models, so the catalog has their owners.
void AddTunedModels(const objects::Registry& registry, model::Catalog& catalog);
// Whether AddTunedModels would add something else for `after` than for `before`.
bool ChangesCatalog(const objects::Registry& before, const objects::Registry& after);

// The jobs whose estimates count against budgets.
std::vector<HeldJob> HeldJobsOf(const objects::Registry& registry);

}  // namespace aurora::snapshot
