// ReachWiring: drives the reach::Monitor. It runs its probes on the loops, exchanges reports through the control
// plane, and publishes its conclusions to the loops, /readyz, the metrics and the log. Source: docs/internals/reach.md.
// Thread: the main thread; the loops call what Wire gives them. Errors: none.
// Always: without a control plane the last known peers stay in use, also after a restart.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "aurora/v1/reach.pb.h"
#include "dataplane/main/control_calls.h"
#include "dataplane/main/known_peers.h"
#include "dataplane/main/metering_wiring.h"
#include "dataplane/main/policy_wiring.h"
#include "dataplane/routing/detours/detours.h"
#include "dataplane/routing/reach/monitor.h"
#include "dataplane/routing/reach_driver/metrics.h"

namespace aurora::server {

class ReachWiring {
 public:
  // All of these are valid for as long as its methods are called.
  struct Deps {
    const config::Config& config;
    const rolepage::DataPage& page;
    const Workers& workers;
    const PublishedSnapshots& snapshots;
    const MeteringWiring& metering;
    probes::Ops& ops;
    uv::Mailbox& mailbox;
  };

  ReachWiring(const Deps& deps, uv::Loop& loop, ControlCalls& calls, metrics::Registry& registry);

  void Wire(Worker::Options& worker);
  // Call this on every tick, before anything that can make the node ready.
  void Tick(const PolicyWiring& policy);
  // Returns true for up to a second after the start, until the loops know which providers this node lacks.
  bool AwaitsPeers() const;
  const reach::Monitor& monitor() const { return monitor_; }

 private:
  // What the loops have reported since the last Step.
  struct Inbox {
    reach::ByName<size_t> suspected;  // with the index of the loop
    reach::Names used;
    reach::Names closed_peers;
    std::vector<std::pair<reach::Probe, reach::ProbeResult>> results;
    std::vector<std::pair<model::Provider, reach::ProbeResult>> port_results;
  };

  class LoopObserver;

  // Each loop has its own DNS cache, so probes run on the loop that has had the failure until they succeed there.
  struct ProbeSite {
    size_t loop = 0;
    bool failing = false;
  };

  void OnCall(const DataPlaneCall& call, const channel::Reply& reply);
  void Respond();
  void WatchControlPlane(Instant now);
  void RecallPeers();
  void FollowPolicy(const PolicyWiring& policy);
  void Step();
  void StartProbe(const reach::Probe& probe);
  void StartPortProbe(const model::Provider& address);
  void StepSoon();
  void Publish(reach::Conclusions conclusions);
  void LogOffload(const detours::Table& table);
  void LogChanges(const std::vector<reach::Finding>& findings) const;

  const Deps deps_;
  const bool enabled_;
  const Instant started_ = uv::Loop::Now();
  const std::shared_ptr<reach::Metrics> metrics_ = std::make_shared<reach::Metrics>();
  reach::Monitor monitor_;
  std::shared_ptr<const model::Catalog> catalog_;  // null: no policy is loaded yet
  reach::Inventory inventory_;
  reach::ByName<std::string> token_errors_;
  reach::ByName<ProbeSite> sites_;
  std::vector<std::unique_ptr<detours::Observer>> observers_;
  std::vector<reach::Finding> findings_;
  v1::ReachState state_;
  channel::Reply waiting_call_;      // empty: the control plane does not wait for a new state
  Instant exchanged_at_ = started_;  // the latest call or response
  KnownPeers known_peers_;
  bool heard_of_peers_ = false;
  bool offloads_ = false;  // as it was last logged
  Instant alone_since_ = Instant::Never();
  std::mutex mutex_;
  Inbox inbox_;  // guarded by mutex_
};

}  // namespace aurora::server
