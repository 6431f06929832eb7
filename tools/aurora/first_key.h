// FirstKey: the client key of a gateway that `aurora run` started. The control plane creates it and keeps it
// in the state directory, because the gateway itself stores a hash only. Thread: any; blocks for one call of the
// admin API. Errors: Unavailable while the control plane does not answer.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "tools/aurora/settings.h"

namespace aurora::launcher {

std::string KeyPath(const Gateway& gateway);

// "" if the user has made keys of their own, or has revoked this one.
absl::StatusOr<std::string> FirstKey(const Gateway& gateway);

// Returns where the generated secrets of the settings file's keys are: one file, the folder of several, or "".
std::string DeclaredKeysPath(const Gateway& gateway);

// False if the gateway has no provider at all, so that no model exists. True as well if nobody can tell.
bool HasProvider(const Gateway& gateway);

// Stores a price for the model `demo` unless it has one, so that the first requests show spend. Best effort.
void PriceDemoModel(const Gateway& gateway);
// Stores the demo provider as the MCP server "demo". The first time, the first key gets its tools.
void AddDemoMcpServer(const Gateway& gateway);

}  // namespace aurora::launcher
