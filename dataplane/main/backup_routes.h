// The paths through which the control plane reads the totals of limits for a backup, and restores them.
// Source: docs/protocols/backup.md. Thread: the main thread.
// Errors: 403 for callers on other machines, 400 for a malformed page, 503 if the driver cannot do it now.
// Always: totals are restored only from a file in the runtime directory, because any local user can reach the port.
#pragma once

#include <string>

#include "dataplane/limits/driver/driver.h"
#include "dataplane/main/ops_routes.h"

namespace aurora::server {

void AddBackupRoutes(const std::string& runtime_dir, limits::Driver& driver, OpsRoutes& routes);

}  // namespace aurora::server
