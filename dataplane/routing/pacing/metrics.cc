#include "dataplane/routing/pacing/metrics.h"

#include <algorithm>

namespace aurora::capacity {
namespace {

void CollectQuota(const QuotaStatus& quota, metrics::Families& families) {
  metrics::Labels labels = {{"capacity", quota.label.capacity},
                            {"provider", quota.label.provider},
                            {"credential", quota.label.credential},
                            {"model", quota.label.model}};
  // A client has chosen the name, and a scrape must be valid UTF-8.
  std::ranges::replace_if(labels.back().second, [](char c) { return c < ' ' || c > '~'; }, '?');
  families.Gauge("aurora_capacity_waiting_requests", "Requests that wait for a provider's quota.", labels,
                 static_cast<double>(quota.waiting));
  families.Gauge("aurora_capacity_running_requests", "Running requests that count against a quota.", labels,
                 quota.running);
  families.Gauge("aurora_capacity_share_ratio", "This node's share of a quota.", labels, quota.share);
  families.Gauge("aurora_capacity_cooldown_seconds", "Time left of the cooldown after a 429.", labels,
                 quota.cooldown.seconds());
  labels.emplace_back("unit", "");
  for (size_t unit = 0; unit < kUnits; ++unit) {
    labels.back().second = model::kQueueCauseNames[static_cast<size_t>(CauseOf(unit))];
    if (quota.per_minute[unit] > 0) {
      families.Gauge("aurora_capacity_limit_per_minute", "A stated or learned quota, of all nodes together.", labels,
                     quota.per_minute[unit]);
      families.Counter("aurora_capacity_used_total", "What this node has used of a quota, as the provider counts.",
                       labels, quota.used[unit]);
    }
  }
}

void CollectServer(const pool::Pool& pool, const pool::Server& server, metrics::Families& families) {
  const metrics::Labels labels = {{"provider", pool.provider}, {"address", server.address()}};
  const auto state = static_cast<size_t>(server.state());
  families.Gauge("aurora_pool_server_up", "0 while a server of a pool is failing, unreachable or hung.", labels,
                 state >= static_cast<size_t>(pool::State::kFailing) ? 0 : 1);
  for (size_t i = 0; i < pool::kStateNames.size(); ++i) {
    metrics::Labels of_state = labels;
    of_state.emplace_back("state", pool::kStateNames[i]);
    families.Gauge("aurora_pool_server_state", "1 for the state that a server of a pool is in.", of_state,
                   i == state ? 1 : 0);
  }
  families.Gauge("aurora_pool_server_requests", "This node's running requests at a server of a pool.", labels,
                 static_cast<double>(server.requests()));
}

}  // namespace

void CollectMetrics(std::vector<QuotaStatus> quotas, const Pacer::Tallies& tallies, const pool::Pools& pools,
                    metrics::Families& families) {
  std::stable_partition(quotas.begin(), quotas.end(),
                        [](const QuotaStatus& quota) { return quota.label.model.empty(); });
  for (size_t i = 0; i < std::min(quotas.size(), kQuotasMax); ++i) {
    CollectQuota(quotas[i], families);
  }
  for (size_t i = 1; i < tallies.size(); ++i) {
    const std::string cause(model::kQueueCauseNames[i]);
    families.Counter("aurora_capacity_wait_seconds_total", "Time that requests have waited for capacity.",
                     {{"cause", cause}}, tallies[i].waited.seconds());
    for (const auto& [result, count] : {std::pair("sent", tallies[i].served), {"not_sent", tallies[i].unserved}}) {
      families.Counter("aurora_capacity_waits_total", "Requests that found no capacity at once.",
                       {{"cause", cause}, {"result", result}}, static_cast<double>(count));
    }
  }
  for (const auto& [slot, pool] : pools) {
    for (const auto& server : pool.servers) {
      CollectServer(pool, *server, families);
    }
  }
}

}  // namespace aurora::capacity
