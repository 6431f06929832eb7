// How long a request would wait for capacity at a target, and why. Thread: a loop's. It takes no capacity.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/proxy/exchange/context.h"
#include "dataplane/routing/router/route.h"

namespace aurora::explain {

// Clauses for Target::reason; "": no quota is stated, and nothing would wait.
std::string WaitAt(const exchange::Context& loop, const routing::Question& question, const routing::Candidate& target,
                   size_t body_bytes);

}  // namespace aurora::explain
