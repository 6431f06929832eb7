// The invariants of a client connection. Source: docs/internals/testing.md. Thread: pure.
// Always: what is expected follows from the scripts alone, never from another run of the gateway.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/connection/history.h"

namespace aurora::connsim {

inline constexpr std::array<std::string_view, 20> kInvariantNames = {"nothing passes a guardrail unchecked",
                                                                     "all content comes from one attempt",
                                                                     "a cache hit equals a complete response",
                                                                     "each attempt is settled once",
                                                                     "a sound response arrives unchanged",
                                                                     "an incomplete response is no success",
                                                                     "responses arrive in order",
                                                                     "held bytes are bounded and counted",
                                                                     "a waiting stream gets keep-alives",
                                                                     "every request ends and cleans up",
                                                                     "nothing is billed twice unasked",
                                                                     "no waiting request starves",
                                                                     "retries and hedges consume capacity",
                                                                     "nothing is sent for a client that has left",
                                                                     "spillover gives no wider access",
                                                                     "a peer serves what a sick node cannot",
                                                                     "providers get only allowed models",
                                                                     "each reservation ends once",
                                                                     "what may have run is not repeated",
                                                                     "objects stay with their team"};

struct Violation {
  size_t invariant = 0;  // from 1
  std::string what;
};

std::vector<Violation> CheckInvariants(const History& history);

}  // namespace aurora::connsim
