// Clients may write a model in any case, but the policy may not. This finds the names in the policy that miss their
// model for that reason alone. Thread: pure.
#pragma once

#include <string>
#include <string_view>

#include "controlplane/admin/handlers/policy/references.h"

namespace aurora::admin {

// The spelling in which `pattern` (shared/base/model_pattern.h) matches a known model, or with `aliases` an alias.
// "": it matches as it is, or in no spelling.
std::string Respelled(const KnownPolicy& policy, std::string_view pattern, bool aliases);
// The alias or model that is a typing error away, if none has this name; otherwise "".
std::string MistypedName(const KnownPolicy& policy, std::string_view name);

// Returns true if this entry of denied_models covers a known model under one of its names.
bool DeniesKnownModel(const KnownPolicy& policy, std::string_view entry);

}  // namespace aurora::admin
