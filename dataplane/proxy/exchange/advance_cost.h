// What a job or an operation without usage is expected to cost, before it is sent.
// Source: docs/reference/stored-objects.md#estimates-of-jobs. Thread: one loop. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "dataplane/objects/registry/registry.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"

namespace aurora::exchange {

// Requires: the request has its targets, and starts a batch or a fine-tuning job.
objects::JobEstimate EstimateJob(const ClientSide& client, const Routing& routing);

// Returns admission::Demand::whole_nano_usd.
std::optional<int64_t> WholeCostOf(const ClientSide& client, const Routing& routing);

}  // namespace aurora::exchange
