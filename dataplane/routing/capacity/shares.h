// Divide: splits one quota among the nodes that claim it. Source: docs/protocols/capacity.md. Thread: pure.
// Always: the shares add up to 1, and a key's part does not depend on how many nodes it uses.
#pragma once

#include <span>
#include <vector>

#include "dataplane/routing/capacity/messages.h"

namespace aurora::capacity {

// One grant for each claim. `nodes`: Peers::nodes.
std::vector<Grant> Divide(std::span<Claim* const> claims, uint32_t nodes);

}  // namespace aurora::capacity
