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
// The further provider must be one that this node lacks or has lost by its own fault, and the voter must have had no
// fault with it for 30 s. For a lacking provider it must be in the same region, unless forwarding is `any`. The voter
// that gains most comes first, then one of this region. The only voter, and a stand-in, may choose any ready hub.
std::vector<std::string> Successors(const View& view);

}  // namespace aurora::reach
