// Process: the parts of aurora-dataplane, and the order in which they start and stop. Thread: the main thread, which
// runs a loop for signals, the role page, health and metrics. The Workers have loops of their own for traffic.
// Shutdown after the first SIGTERM: the node reports that it is not ready, and `draining` in the role page. It
// answers with Connection: close. After drain_grace it accepts no further connections. When no connection is left or
// drain_timeout is over, the rest is cut and reported; exit 0. A second SIGTERM ends the process at once.
// Errors: Create says in one line what to change; main prints it and exits 2.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "dataplane/limits/driver/budget_watch.h"
#include "dataplane/limits/driver/driver.h"
#include "dataplane/server/loop/shared_answers.h"
#include "dataplane/main/commit_watch.h"
#include "dataplane/main/process_metrics.h"
#include "dataplane/main/provider_trials.h"
#include "dataplane/main/unpriced_models.h"
#include "dataplane/telemetry/metering/writer.h"
#include "dataplane/telemetry/otlp/exporter.h"
#include "dataplane/routing/auth/jwt_reader.h"
#include "dataplane/server/probes/sync_gate.h"
#include "dataplane/server/downstream/key_watch.h"
#include "dataplane/server/downstream/provider_watch.h"
#include "dataplane/server/downstream/response_store.h"
#include "dataplane/server/downstream/worker.h"
#include "dataplane/snapshot/builder/discovery.h"
#include "dataplane/snapshot/builder/reader.h"
#include "dataplane/snapshot/builder/token_keeper.h"
#include "shared/config/config.h"
#include "shared/httpd/server.h"
#include "shared/idprovider/provider.h"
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

  // Runs until the shutdown is finished and returns the exit code.
  int Run();

 private:
  enum class Phase : uint8_t { kServing, kGrace, kDraining, kEnded };

  explicit Process(config::Config config);
  absl::Status Open(std::string_view version);
  absl::Status OpenDirectories();
  absl::Status OpenOps();
  absl::Status StartWorkers();
  void StartLimits();
  void WatchBudgets();
  cache::Answers* Cache();  // null: off
  absl::Status StartTelemetry(std::string_view version);
  const telemetry::Recorder* RecorderOf(size_t loop) const;  // null: nothing is recorded
  void StartJwt();
  policy::JwtReader* JwtReaderOf(size_t loop) const;  // null: clients send API keys only
  std::vector<std::string> JwtKeys() const;           // for Builder::SetJwtKeys
  bool ReadingJwtKeys() const;
  void StartMetering();
  void ReportUsageHealth(metering::Options& options);
  void WatchProviders();
  void WatchTrouble(Worker::Options& worker);
  void HearHint(const health::Hint& hint);
  snapshot::DiscoveryOptions DiscoveryOptions();
  snapshot::TokenKeeperOptions TokenOptions();
  std::function<std::optional<snapshot::Via>(const model::Provider&)> ProxyFor() const;
  void StartPolicy();
  Worker::Options WorkerOptions(size_t index, const loop::ServerOptions& server);
  probes::Role RoleNow() const;
  bool gated() const;  // active_passive: this node may serve only with a lease
  // active_active: another node serves as long as this one has not caught up
  bool passes_on() const;
  absl::Status LoadCertificate();
  absl::Status LoadPeerTls();
  void ReloadPeerTls();
  void ReloadCertificate();
  void TellCertificateEnds();
  void Published(std::shared_ptr<const model::Snapshot> snapshot);
  void PolicyState(const snapshot::ReaderState& state);
  void Tick();
  void PublishRolePage();
  void WatchRolePage();
  void WatchSync();
  void RetireSnapshots();
  void Stopping();
  void Advance();
  void Answer(const httpd::Request& request, const httpd::Responder& responder);
  std::function<void(std::string json)> AnswerLater(const httpd::Responder& responder);
  void AnswerExchanges(const httpd::Request& request, const httpd::Responder& responder);
  std::shared_ptr<const model::Catalog> CatalogNow();
  void BoundBodies(loop::ServerOptions& options);
  std::shared_ptr<const model::Snapshot> SnapshotNow();
  void SaveUnpriced();
  void TellUnpriced(const model::UsageRecord& record);
  void AnswerModels(const httpd::Request& request, const httpd::Responder& responder);
  void AnswerLimits(const httpd::Request& request, const httpd::Responder& responder);
  void AnswerExplain(const httpd::Request& request, const httpd::Responder& responder);
  void AnswerResponsePage(const httpd::Request& request, const httpd::Responder& responder);
  void AnswerReprice(const httpd::Request& request, const httpd::Responder& responder);
  void AnswerProviders(const httpd::Request& request, const httpd::Responder& responder);
  Handlers::Options HandlerOptions();
  void TellMcpHealth(const std::string& name, const std::string& problem);
  void AnswerMcpTools(const httpd::Request& request, const httpd::Responder& responder);
  void AnswerTrial(const httpd::Request& request, const httpd::Responder& responder);

  const config::Config config_;
  const Instant started_ = uv::Loop::Now();
  uv::Loop loop_;
  std::optional<rolepage::LockFile> lock_;
  std::unique_ptr<rolepage::DataPage> page_;
  std::unique_ptr<metrics::Registry> registry_;
  std::unique_ptr<probes::Ops> ops_;
  probes::SyncGate sync_gate_;
  std::shared_ptr<loop::MetricsSource> source_;
  std::vector<std::unique_ptr<metering::UsageRing>> rings_;  // one per loop
  std::shared_ptr<memory::BodyBudget> bodies_;
  UnpricedModels unpriced_in_budgets_;
  std::set<std::string> unpriced_;  // models that were told to have no price; of the metering thread
  std::unique_ptr<metering::Writer> metering_;
  std::shared_ptr<ProcessMetrics> metrics_;
  std::shared_ptr<loop::SharedHoldBudget> hold_budget_;
  std::vector<std::shared_ptr<loop::LoopMetrics>> loop_metrics_;
  std::vector<std::shared_ptr<loop::FailoverMetrics>> failover_metrics_;  // active_passive only
  std::shared_ptr<loop::FailoverSource> failover_source_;
  std::unique_ptr<ProviderWatch> provider_watch_;
  std::unique_ptr<ProviderTrials> trials_;  // null: nobody has tested a provider yet
  KeyWatch key_watch_;
  snapshot::ReaderState policy_told_;  // as the log has it; of the reader's thread
  std::unique_ptr<limits::Driver> limits_;
  limits::BudgetWatch budget_watch_;
  const std::unique_ptr<SharedStore> responses_ = SharedStore::Make(config_.server.kept_responses_bytes);
  std::shared_ptr<loop::SharedAnswers> cache_;  // null: off
  std::unique_ptr<otlp::Exporter> exporter_;  // null: no telemetry is sent
  std::unique_ptr<openid::Provider> id_provider_;                  // null: clients send API keys only
  std::vector<std::unique_ptr<policy::JwtReader>> jwt_readers_;  // one per loop, or none
  std::atomic<int64_t> socket_count_ = 0;  // WebSocket sessions of all loops
  std::vector<std::unique_ptr<Worker>> workers_;
  std::unique_ptr<httpd::Server> httpd_;
  std::unique_ptr<uv::Mailbox> mailbox_;
  std::unique_ptr<uv::Timer> tick_;
  std::unique_ptr<uv::Signal> term_;
  std::unique_ptr<uv::Signal> interrupt_;
  Instant second_due_;  // for the work that Tick does once a second
  Phase phase_ = Phase::kServing;
  Instant phase_ends_;
  std::string certificate_stamp_;
  std::string peer_tls_stamp_;
  int64_t certificate_end_ = 0;  // Unix seconds; 0 = no TLS
  int64_t peer_certificate_end_ = 0;
  std::string page_problem_;  // the last reported problem of the role page

  std::mutex mutex_;
  std::vector<std::shared_ptr<const model::Snapshot>>
      published_;  // guarded by mutex_; the latest snapshot is the last element
  std::set<std::string> failing_mcp_servers_;  // guarded by mutex_
  std::unique_ptr<snapshot::Discovery> discovery_;
  std::unique_ptr<snapshot::TokenKeeper> tokens_;
  std::unique_ptr<snapshot::Reader> reader_;
  std::unique_ptr<CommitWatch> commit_watch_;
};

}  // namespace aurora::server
