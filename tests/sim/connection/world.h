// One history of the connection simulator: clients, one or two gateways and their servers, all chosen by a seed.
// Source: docs/internals/testing.md. Thread: one history at a time in a process. Always: the same seed gives the same
// history.
#pragma once

#include <cstdint>
#include <vector>

#include "tests/sim/connection/coverage.h"
#include "tests/sim/connection/invariants.h"

namespace aurora::connsim {

// `trace`: prints the scenario and what happens in it.
std::vector<Violation> RunHistory(uint64_t seed, bool trace, Coverage& coverage);

// Only every third seed also has a history about access, which bounds the time that they add.
inline bool HasAccessHistory(uint64_t seed) {
  return seed % 3 == 1;
}
// As RunHistory, for the history about access of that seed (tests/sim/connection/access/plan.h).
std::vector<Violation> RunAccessHistory(uint64_t seed, bool trace, Coverage& coverage);
// All histories of the seed.
std::vector<Violation> RunSeed(uint64_t seed, bool trace, Coverage& coverage);

}  // namespace aurora::connsim
