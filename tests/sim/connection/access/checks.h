// The invariants of a history about access, and the situations that it has met. Source: docs/internals/testing.md.
// Thread: pure. Always: what is expected follows from the AccessPlan alone, and calls none of the gateway's rules.
#pragma once

#include <vector>

#include "tests/sim/connection/access/providers.h"
#include "tests/sim/connection/coverage.h"
#include "tests/sim/connection/invariants.h"
#include "tests/sim/connection/limits.h"

namespace aurora::connsim {

// History::incident_at is when the rules have changed.
struct AccessHistory {
  const AccessPlan& plan;
  const History& history;
  const std::deque<ProviderCall>& calls;
  std::vector<bool> rewritten;  // by a filter, for each errand
  Limits::Totals counted;       // when all requests had ended
};

std::vector<Violation> CheckAccessHistory(const AccessHistory& seen, Coverage& coverage);

}  // namespace aurora::connsim
