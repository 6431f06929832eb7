// The call with which the control plane passes on erasures. Source: docs/internals/erasure.md#on-a-node.
// Thread: the main thread. Errors: the call fails while traffic.db cannot be written, and is then repeated.
#pragma once

#include "dataplane/main/cache_wiring.h"
#include "dataplane/main/control_calls.h"
#include "dataplane/main/metering_wiring.h"

namespace aurora::server {

// `metering` and `cache` must outlive the calls.
void AddErasureCalls(const MeteringWiring& metering, const CacheWiring& cache, ControlCalls& calls);

}  // namespace aurora::server
