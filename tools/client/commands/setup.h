// Applies the settings of tools/client/aurora_client/agents.json to an agent's files, and records the earlier values.
// Thread: one that may wait. Always: after an error, the agent's files are as they were.
#pragma once

#include <string>

#include "absl/status/status.h"

namespace aurora::client {

struct SetupOptions {
  std::string url = {};
  std::string model;  // "": the agent's choice stays
  bool mcp = true;
  bool dry_run = false;
  bool undo = false;
};

absl::Status CheckAgent(const std::string& agent);
// Requires CheckAgent. Prints the change.
absl::Status Setup(const std::string& agent, const SetupOptions& options);

}  // namespace aurora::client
