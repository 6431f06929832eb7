// The paths on which the control plane has budgets reconciled with the usage report (docs/protocols/budgets.md).
// Thread: the main thread. Errors: 403 for a caller on another machine; 503 if the corrector fails.
#pragma once

#include <string>

#include "dataplane/main/limits_wiring.h"
#include "dataplane/main/ops_routes.h"
#include "dataplane/main/published_snapshots.h"

namespace aurora::server {

void AddBudgetRoutes(const std::string& runtime_dir, const LimitsWiring& wiring, const PublishedSnapshots& snapshots,
                     OpsRoutes& routes);

}  // namespace aurora::server
