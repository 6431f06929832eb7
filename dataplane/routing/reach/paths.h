// Chooses the peers that may serve a provider's requests, and in active_passive those that should have the lease.
// Source: docs/protocols/reach.md. Thread: pure.
#pragma once

#include <string>
#include <vector>

#include "dataplane/routing/detours/table.h"
#include "dataplane/routing/reach/view.h"

namespace aurora::reach {

detours::Table MakeTable(const View& view);

// Returns the voters that reach a strict superset of the providers in use that this node reaches, the best one first.
std::vector<std::string> Successors(const View& view);

}  // namespace aurora::reach
