// Checks the policy of a settings file without a node: the handlers of the admin API apply it to an empty, temporary
// store as a dry run. Thread: any; it blocks. Always: no secret is written to a disk, and no provider is called.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "shared/config/config.h"

namespace aurora::startup_policy {

struct Findings {
  absl::Status status;  // the first error, with its line
  std::vector<std::string> warnings;
};

Findings Check(config::Config config, const config::Environment& environment);

}  // namespace aurora::startup_policy
