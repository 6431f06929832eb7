// Tells the store how to compute the values in force of each kind of policy, and logs its states. Thread: the functions
// it sets run on the store's thread.
#pragma once

#include "controlplane/policy/store/store.h"

namespace aurora::node {

void SetPolicyRules(store::StoreOptions* options);

}  // namespace aurora::node
