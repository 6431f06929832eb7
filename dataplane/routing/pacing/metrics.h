// The metrics of quotas, queues and pools. Thread: any. Bounds: kQuotasMax quotas, the stated ones first.
#pragma once

#include <vector>

#include "dataplane/routing/capacity/pacer.h"
#include "dataplane/routing/pool/servers.h"
#include "shared/metrics/metrics.h"

namespace aurora::capacity {

inline constexpr size_t kQuotasMax = 200;

void CollectMetrics(std::vector<QuotaStatus> quotas, const Pacer::Tallies& tallies, const pool::Pools& pools,
                    metrics::Families& families);

}  // namespace aurora::capacity
