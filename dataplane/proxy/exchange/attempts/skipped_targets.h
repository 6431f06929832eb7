// The targets that a failed request was not sent to, and why. Thread: one loop. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"

namespace aurora::exchange {

// Returns the text for UsageRecord::skipped_targets. `tried`: from Attempts::Summarize.
std::string SkippedTargets(const ClientSide& client, const Routing& routing, uint32_t tried);

}  // namespace aurora::exchange
