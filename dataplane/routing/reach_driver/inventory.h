// Reads what the Monitor needs from the settings and the policy. Thread: pure.
#pragma once

#include "dataplane/base/types/snapshot.h"
#include "dataplane/routing/reach/view.h"
#include "shared/config/config.h"

namespace aurora::reach {

Settings SettingsOf(const config::Config& config);

// The catalog does not know Inventory::unusable, so that stays empty.
Inventory InventoryOf(const model::Catalog& catalog);

}  // namespace aurora::reach
