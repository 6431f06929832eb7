// What a job or an operation without usage is expected to cost, before it is sent.
// Source: docs/reference/stored-objects.md#estimates-of-jobs. Thread: one loop. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "dataplane/objects/registry/registry.h"
#include "dataplane/proxy/exchange/state.h"

namespace aurora::exchange {

// Requires: the request has its targets, and starts a batch or a fine-tuning job.
objects::JobEstimate EstimateJob(State& s);

// Returns admission::Demand::whole_nano_usd.
std::optional<int64_t> WholeCostOf(State& s);

}  // namespace aurora::exchange
