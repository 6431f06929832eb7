// CapacityWiring: the pacing of providers' quotas, and the servers of pools (docs/reference/capacity.md).
// Thread: the main thread; the pacer has its own. Errors: none. Always: it outlives the loops and the limits' driver,
// which carries its reports.
#pragma once

#include <atomic>
#include <memory>

#include "dataplane/limits/driver/driver.h"
#include "dataplane/main/published_snapshots.h"
#include "dataplane/main/workers.h"
#include "dataplane/routing/pacing/driver.h"
#include "dataplane/routing/pacing/pool_resolver.h"

namespace aurora::server {

class CapacityWiring final : public metrics::Source {
 public:
  // `body_bytes`: the budget for bodies in flight.
  CapacityWiring(uv::Loop& loop, const Workers& workers, const PublishedSnapshots& snapshots, int64_t body_bytes);

  void Wire(limits::DriverOptions& limits) const;
  void Wire(Worker::Options& worker) const { worker.capacity = driver_.get(); }
  // Until Stop.
  void SendThrough(limits::Driver& limits) { limits_ = &limits; }
  void Stop() { driver_->Stop(); }
  // Call this on every tick.
  void ResolvePools();
  pool::PoolResolver::Published pools() const { return pools_.pools(); }

 private:
  void CollectInto(metrics::Families& families) const override;

  const PublishedSnapshots& snapshots_;
  std::atomic<limits::Driver*> limits_{nullptr};
  std::unique_ptr<capacity::Driver> driver_;
  pool::PoolResolver pools_;
};

}  // namespace aurora::server
