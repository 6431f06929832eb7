#include "dataplane/main/failover_wiring.h"

#include <optional>
#include <utility>

#include "shared/rolepage/boottime.h"

namespace aurora::server {
namespace {

// A stand-in serves after about 5 s, and a node that has just started may need as long again to get ready.
constexpr Duration kHoldForStandIn = Duration::Seconds(10);
// A stand-in takes about four times as long as a new leader, so that many more requests wait.
constexpr size_t kHoldScaleForStandIn = 4;

// In active_active mode another node serves as long as this one has not caught up.
bool ForwardsUntilCaughtUp(const config::Cluster& cluster) {
  return cluster.enabled && cluster.failover_mode == config::FailoverMode::kActiveActive &&
         cluster.passive_behavior == config::PassiveBehavior::kForward;
}

}  // namespace

bool NeedsLease(const config::Cluster& cluster) {
  return cluster.enabled && cluster.failover_mode == config::FailoverMode::kActivePassive;
}

FailoverWiring::FailoverWiring(const config::Cluster& cluster, rolepage::DataPage& page)
    : cluster_(cluster), page_(page) {
  if (NeedsLease(cluster) || ForwardsUntilCaughtUp(cluster)) {
    hold_budget_ = std::make_shared<loop::SharedHoldBudget>(cluster.AllowsStandIn() ? kHoldScaleForStandIn : 1);
  }
}

void FailoverWiring::Wire(Worker::Options& worker) {
  if (hold_budget_ == nullptr) {
    return;
  }
  worker.every_node_serves = !NeedsLease(cluster_);
  loop::FailoverOptions failover;
  failover.page = &page_;
  failover.node_id = cluster_.node_id;
  failover.rules.forwards = cluster_.passive_behavior == config::PassiveBehavior::kForward;
  if (cluster_.AllowsStandIn()) {
    failover.rules.hold = kHoldForStandIn;
  }
  failover.peer_tls = cluster_.tls.enabled();
  failover.budget = hold_budget_;
  failover.metrics = metrics_.emplace_back(std::make_shared<loop::FailoverMetrics>());
  worker.failover = std::move(failover);
}

void FailoverWiring::Register(metrics::Registry& registry) {
  if (hold_budget_ == nullptr) {
    return;
  }
  source_ = std::make_shared<loop::FailoverSource>(metrics_, [this] {
    const std::optional<bool> open =
        NeedsLease(cluster_) ? std::optional(page_.HoldsLease(rolepage::BoottimeNs())) : std::nullopt;
    return loop::FailoverSource::Now{open, hold_budget_->requests()};
  });
  registry.Add(source_);
}

}  // namespace aurora::server
