// Process: the order in which the features of aurora-dataplane start and stop. Each feature has a wiring class, whose
// Wire adds it to the options of a loop. Thread: the main thread, which runs a loop for signals, the role page, health
// and metrics. The Workers have loops of their own for traffic.
// Shutdown after the first SIGTERM: the node reports that it is not ready, and `draining` in the role page. It
// answers with Connection: close. After drain_grace it accepts no further connections. When no connection is left or
// the drain timeout is over, the rest is cut and reported; exit 0. It may be longer while another node serves.
// A second SIGTERM ends the process at once.
// Within the same time, a hub also waits for the requests of leaves that it has admitted.
// Errors: Create says in one line what to change; main prints it and exits 2.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "dataplane/main/agent_wiring.h"
#include "dataplane/main/body_wiring.h"
#include "dataplane/main/cache_wiring.h"
#include "dataplane/main/capacity_wiring.h"
#include "dataplane/main/explain_wiring.h"
#include "dataplane/main/failover_wiring.h"
#include "dataplane/main/job_wiring.h"
#include "dataplane/main/jwt_wiring.h"
#include "dataplane/main/limits_wiring.h"
#include "dataplane/main/metering_wiring.h"
#include "dataplane/main/ops_routes.h"
#include "dataplane/main/plan_wiring.h"
#include "dataplane/main/policy_wiring.h"
#include "dataplane/main/price_wiring.h"
#include "dataplane/main/process_metrics.h"
#include "dataplane/main/provider_wiring.h"
#include "dataplane/main/published_snapshots.h"
#include "dataplane/main/reach_wiring.h"
#include "dataplane/main/restored_wiring.h"
#include "dataplane/main/revocation_wiring.h"
#include "dataplane/main/role_wiring.h"
#include "dataplane/main/telemetry_wiring.h"
#include "dataplane/main/tls_wiring.h"
#include "dataplane/main/workers.h"
#include "dataplane/server/downstream/key_watch.h"
#include "shared/config/config.h"
#include "shared/config/drain.h"
#include "shared/httpd/server.h"
#include "shared/metrics/metrics.h"
#include "shared/rolepage/data_page.h"
#include "shared/rolepage/lock_file.h"
#include "shared/uv/mailbox.h"

namespace aurora::server {

// Event loops, one thread each.
size_t LoopCount(const config::Server& server);

class Process {
 public:
  static absl::StatusOr<std::unique_ptr<Process>> Create(config::Config config,
                                                         std::string_view version);
  ~Process();

  // When the node switches to another cluster, this object is destroyed and created again.
  enum class Ending : bool { kExit, kReopen };
  // Runs until the shutdown is finished.
  Ending Run();

 private:
  enum class Phase : uint8_t { kServing, kGrace, kDraining, kEnded };

  explicit Process(config::Config config);
  absl::Status Open(std::string_view version);
  absl::Status OpenDirectories();
  absl::Status TakeLocks();
  bool MustReleaseFiles() const;
  absl::Status StartWorkers();
  Worker::Options WorkerOptions(size_t index, const loop::ServerOptions& server);
  absl::Status OpenOps();
  void StartMetering();
  void StartPolicy();
  void Tick();
  void ArmTick(Instant now);
  void HurryTick();
  void Stopping();
  void BeginDrain(Duration grace);
  bool AwaitsLeaves(Instant now);
  void Advance();

  const config::Config config_;
  const size_t loops_ = LoopCount(config_.server);
  const config::DrainTimeouts drain_timeouts_ = config::DrainTimeoutsOf(config_);
  const Instant started_ = uv::Loop::Now();
  uv::Loop loop_;
  std::optional<rolepage::LockFile> lock_;
  std::unique_ptr<rolepage::DataPage> page_;
  std::unique_ptr<metrics::Registry> registry_;
  std::unique_ptr<uv::Mailbox> mailbox_;
  probes::Ops ops_{loops_};
  PublishedSnapshots snapshots_;
  KeyWatch key_watch_;
  Workers workers_;

  // In the order of their construction. The destructor stops those that have threads.
  std::optional<ControlCalls> calls_;
  std::optional<OpsRoutes> routes_;
  std::optional<MeteringWiring> metering_;
  std::optional<BodyWiring> bodies_;
  std::shared_ptr<CapacityWiring> capacity_;
  std::optional<LimitsWiring> limits_;
  std::optional<ProviderWiring> providers_;
  std::optional<TelemetryWiring> telemetry_;
  ExportWiring export_;
  std::optional<JwtWiring> jwt_;
  std::optional<ReachWiring> reach_;
  std::optional<JobWiring> jobs_;
  std::optional<RoleWiring> role_;
  std::optional<CacheWiring> cache_;
  std::optional<RestoredWiring> restored_;
  std::optional<AgentWiring> agents_;
  std::optional<FailoverWiring> failover_;
  std::optional<TlsWiring> tls_;
  std::optional<ExplainWiring> explain_;
  std::optional<PlanWiring> plans_;
  std::unique_ptr<httpd::Server> httpd_;
  std::optional<PriceWiring> prices_;
  std::shared_ptr<ProcessMetrics> metrics_;
  snapshot::HostingFindings hosting_;  // until policy_ takes them
  std::optional<PolicyWiring> policy_;
  std::optional<RevocationWiring> revocations_;

  std::unique_ptr<uv::Timer> tick_;
  std::unique_ptr<uv::Signal> term_;
  std::unique_ptr<uv::Signal> interrupt_;
  std::atomic<bool> ticks_slowly_{false};  // because all loops rested at the last tick
  bool control_plane_ran_ = false;         // at the last tick
  Instant second_due_;                     // for the work that Tick does once a second
  Phase phase_ = Phase::kServing;
  Ending ending_ = Ending::kReopen;  // until a signal arrives
  Instant stopping_since_;
  Instant leaves_settled_;  // Never(): this hub holds requests of leaves
  Instant phase_ends_;
  Instant long_drain_ends_;  // replaces phase_ends_ of the drain while another node serves
};

}  // namespace aurora::server
