// TeachKinds: tells a store about the kinds of policy: how the value in force is computed, and how the audit log shows
// it. Thread: any; the functions run on the store's thread. Errors: a value that cannot be shown is left out.
#pragma once

#include <span>

#include "controlplane/policy/kinds/resolve.h"
#include "controlplane/policy/store/store.h"

namespace aurora::admin {

// `kinds` must outlive the store.
void TeachKinds(std::span<const kinds::Kind> kinds, store::StoreOptions* options);

}  // namespace aurora::admin
