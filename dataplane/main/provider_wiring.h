// ProviderWiring: the health of providers. It reports what the loops observe to the log, to the other loops and to
// other nodes, and tests a provider for the control plane.
// Thread: the main thread; the loops call what Wire gives them. Bounds: those of ProviderWatch and ProviderTrials.
// Errors: a test needs a policy.
#pragma once

#include <memory>

#include "dataplane/limits/driver/driver.h"
#include "dataplane/main/control_calls.h"
#include "dataplane/main/metering_wiring.h"
#include "dataplane/main/provider_trials.h"
#include "dataplane/main/published_snapshots.h"
#include "dataplane/main/shared_corrections.h"
#include "dataplane/main/workers.h"
#include "dataplane/routing/pool/watch.h"
#include "dataplane/server/downstream/provider_watch.h"
#include "shared/config/config.h"

namespace aurora::server {

// Chooses the outbound proxy for calls to a provider that no loop makes.
ProviderTrials::Via ProxyFor(const config::Config& config);

class ProviderWiring {
 public:
  ProviderWiring(const config::Config& config, uv::Loop& loop, const Workers& workers,
                 const PublishedSnapshots& snapshots, const MeteringWiring& metering, limits::Driver& limits,
                 ControlCalls& calls);

  void Wire(Worker::Options& worker);
  // Loads which providers were failing when the last run ended. Call this before a policy is loaded.
  void RecallEarlierRun();
  // Call this each second.
  void Look(const pool::Pools& pools, Instant now);
  // Waits for a running test.
  void StopTrials() { trials_.reset(); }

 private:
  void Report(const ProviderNews& news) const;
  void ServeTrial(const DataPlaneCall& call, const channel::Reply& reply);

  const config::Config& config_;
  uv::Loop& loop_;
  const Workers& workers_;
  const PublishedSnapshots& snapshots_;
  const MeteringWiring& metering_;
  limits::Driver& limits_;
  ProviderWatch watch_{[this](const ProviderNews& news) { Report(news); }};
  pool::Watch server_watch_;
  const std::shared_ptr<SharedCorrections> corrections_ = std::make_shared<SharedCorrections>();
  std::unique_ptr<ProviderTrials> trials_;  // null: no provider has been tested yet
};

}  // namespace aurora::server
