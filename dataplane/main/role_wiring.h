// RoleWiring: the role page, which this process shares with the control plane. It publishes what the loops enforce, and
// reads whether this node may admit requests and which node leads.
// Thread: the main thread; the loops call what Wire gives them, and any thread may read the role through the probes.
// Errors: an invalid page is logged and counts as absent. Always: the published policy is one that every loop enforces.
#pragma once

#include <atomic>
#include <string>

#include "dataplane/limits/driver/driver.h"
#include "dataplane/main/process_metrics.h"
#include "dataplane/main/workers.h"
#include "dataplane/server/probes/ops.h"
#include "dataplane/server/probes/sync_gate.h"
#include "shared/config/config.h"
#include "shared/rolepage/data_page.h"
#include "shared/uv/loop.h"
#include "shared/uv/mailbox.h"

namespace aurora::server {

class RoleWiring {
 public:
  RoleWiring(const config::Config& config, rolepage::DataPage& page, const Workers& workers, probes::Ops& ops,
             limits::Driver& limits, uv::Mailbox& mailbox);

  void Wire(Worker::Options& worker);
  // Call these three on every tick, and the first also before the loops start. `awaits_peers`: as in ReachWiring.
  void WatchSync(bool awaits_peers);
  void PublishRolePage();
  void WatchRolePage(ProcessMetrics& metrics);
  // The loops have been sent all revocations that the control plane holds in memory. Any thread.
  void OnRevocationsHeld() { lacks_revocations_ = false; }

 private:
  void ConsiderServingAlone();
  std::string UnsyncedCause() const;
  probes::Role RoleNow() const;

  const config::Cluster& cluster_;
  const std::string& state_dir_;
  const Instant started_ = uv::Loop::Now();
  rolepage::DataPage& page_;
  const Workers& workers_;
  probes::Ops& ops_;
  limits::Driver& limits_;
  uv::Mailbox& mailbox_;
  probes::SyncGate sync_gate_;
  // These three are the last values that were logged.
  std::string page_problem_;
  std::string unsynced_cause_;
  exchange::Admission admission_ = exchange::Admission::kOpen;

  std::atomic<bool> lacks_revocations_ = true;
  bool left_ = false;  // this node would serve alone if it had not left its cluster
};

}  // namespace aurora::server
