// RoleWiring: the role page, which this process shares with the control plane. It publishes what the loops enforce, and
// reads whether this node may admit requests and which node leads.
// Thread: the main thread; the loops call what Wire gives them, and any thread may read the role through the probes.
// Errors: an invalid page is logged and counts as absent. Always: the published policy is one that every loop enforces.
#pragma once

#include <string>
#include <tuple>

#include "dataplane/limits/driver/driver.h"
#include "dataplane/main/process_metrics.h"
#include "dataplane/main/workers.h"
#include "dataplane/server/probes/ops.h"
#include "dataplane/server/role/role_watch.h"
#include "shared/config/config.h"
#include "shared/rolepage/data_page.h"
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
  // Call this on every tick, after the three above. Loops that rest do not notice a change of the role themselves.
  void WakeLoopsAtChange();
  // The loops have been sent all revocations that the control plane holds in memory. Any thread.
  void OnRevocationsHeld() { watch_.OnRevocationsHeld(); }

 private:
  rolepage::DataPage& page_;
  const Workers& workers_;
  probes::Ops& ops_;
  limits::Driver& limits_;
  uv::Mailbox& mailbox_;
  probes::RoleWatch watch_;
  std::string page_problem_;                                    // as last logged
  std::tuple<uint64_t, exchange::Admission, bool> loops_know_;  // close_seq, the admission and the cordon
};

}  // namespace aurora::server
