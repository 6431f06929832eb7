// The policy of a scenario: its providers, an alias for each prompt, a workflow for each target, and one API key.
// Thread: pure.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "dataplane/base/types/snapshot.h"
#include "tests/sim/connection/scenario.h"

namespace aurora::connsim {

// Shares nothing with an earlier one. The slot of a provider and of its model is the number of the target.
std::shared_ptr<const model::Snapshot> MakeSnapshot(const Scenario& scenario, uint64_t seq, bool with_key,
                                                    const model::CountedLimits& limits);

// A server on the simulated network, with the timeouts of the simulator and without credentials or models.
model::Provider ServerAt(std::string name, model::Slot slot, size_t port);

// Of a session that the key has opened earlier.
std::string McpSessionId();

}  // namespace aurora::connsim
