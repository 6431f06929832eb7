#include "dataplane/main/process.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <thread>
#include <utility>

#include "dataplane/base/types/unknown_names.h"
#include "dataplane/http/headers/cors.h"
#include "dataplane/main/backup_calls.h"
#include "dataplane/main/budget_calls.h"
#include "dataplane/main/erasure_calls.h"
#include "dataplane/main/hosting_survey.h"
#include "dataplane/main/unknown_parameters.h"
#include "dataplane/routing/auth/client_credential.h"
#include "dataplane/server/loop/large_blocks.h"
#include "dataplane/server/upstream/outbound_proxy.h"
#include "shared/crypto/random.h"
#include "shared/crypto/sha256.h"
#include "shared/http/base_path.h"
#include "shared/log/log.h"
#include "shared/process/cpu_limit.h"
#include "shared/rolepage/boottime.h"
#include "shared/rolepage/switch_file.h"

namespace aurora::server {
namespace {

constexpr Duration kTick = Duration::Millis(50);
// Without a cluster nobody waits for the ticks of a node that is ready.
constexpr Duration kStandaloneTick = Duration::Millis(250);
// The same while all its loops rest.
constexpr Duration kIdleTick = Duration::Seconds(1);
// A node that still does not know what others spent is ready all the same; only keys with limits are refused.
constexpr Duration kCountingMax = Duration::Seconds(10);
constexpr size_t kMailboxCapacity = 1024;
constexpr Duration kPatience =
    Duration::Seconds(2);  // how long to wait for locks and ports of a process that was just killed

uint64_t RandomWord() {
  return crypto::RandomU64() | 1;  // 0 means "none" in the role page
}

// Calls `open` repeatedly until it returns another error than `retried`, or kPatience is over.
template <class F>
auto WithPatience(absl::StatusCode retried, F open) -> decltype(open()) {
  const Instant give_up = uv::Loop::Now() + kPatience;
  for (;;) {
    auto result = open();
    if (result.ok() || result.status().code() != retried || uv::Loop::Now() >= give_up) {
      return result;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
}

loop::ServerOptions OptionsFrom(const config::Config& config, upstream::OutboundProxy proxy, size_t loops) {
  loop::ServerOptions options;
  options.exchange.body_bytes_max = static_cast<uint64_t>(config.server.limits.body_max_bytes);
  options.exchange.body_timeout = config.server.limits.body_timeout;
  options.exchange.keepalive_comment = config.server.keepalive_interval;
  options.exchange.route_headers = config.server.route_headers;
  options.exchange.fetches_files = config.server.fetch_files != config::FetchFiles::kNone;
  // Clients may not choose what operators may not store.
  options.exchange.public_files_only =
      config.server.fetch_files != config::FetchFiles::kAny || !config.admin.allow_private_networks;
  options.exchange.revoke_running_streams = config.server.revoke_running_streams;
  options.exchange.in_kubernetes = config.in_kubernetes;
  options.exchange.serves_tls = config.server.tls.enabled();
  options.exchange.public_url = config.server.public_url;
  options.exchange.node_id = config.cluster.node_id;
  if (!config.server.cors_origins.empty()) {
    options.exchange.cors = std::make_shared<const heads::Cors>(config.server.cors_origins);
  }
  options.exchange.agent_endpoints = config.server.sign_in.enabled;
  options.exchange.own_credentials = std::make_shared<const policy::OwnCredentials>(policy::OwnCredentials{
      {config.server.jwt.issuer, config.admin.oidc.issuer}, crypto::Sha256Of(config.admin.master_key.Reveal())});
  options.base_path = http::PathOfUrl(config.server.public_url);
  options.trusted_proxies = config::TrustedProxies(config.server.trusted_proxies);
  options.record_client_addresses = config.server.record_client_addresses;
  options.spill_directory = config.storage.state_dir;
  options.head_timeout = config.server.limits.head_timeout;
  options.idle_timeout = config.server.limits.idle_timeout;
  // Unless it is told otherwise, Node's fetch closes an idle connection before an agent's next turn, which then costs a
  // handshake. Many load balancers close theirs after 60 s.
  if (config.server.tls.enabled()) {
    options.exchange.announced_idle_s = static_cast<uint8_t>(std::min(options.idle_timeout.seconds(), 50.0));
  }
  options.connections_max =
      std::max<size_t>(1, static_cast<size_t>(config.server.limits.connections_max) / loops);
  options.proxy = std::make_shared<const upstream::OutboundProxy>(std::move(proxy));
  if (config.admin.ForwardOn(config.server.listen)) {
    model::Provider admin;
    admin.name = "admin";
    admin.host = config::IsWildcardHost(config.admin.rest_listen.host)
                     ? "127.0.0.1"
                     : config.admin.rest_listen.host;
    admin.port = config.admin.rest_listen.port;
    options.admin = std::move(admin);
    options.admin_relay_proof = config::RelayProof(config.admin.master_key);
  }
  return options;
}

std::shared_ptr<const model::UnknownNames> UnknownNamesFrom(const config::Server& server, MeteringWiring& metering,
                                                            metrics::Registry& registry) {
  const auto counts = std::make_shared<UnknownParameters>([&metering](const std::string& message) {
    log::Warn(message, {{"event", "unknown_parameter"}});
    metering.writer().SaveEvent("warning", "unknown_parameter", message);
  });
  registry.Add(counts);
  return std::make_shared<const model::UnknownNames>(model::UnknownNames{
      server.reject_unknown_fields, server.allow_unsupported, std::bind_front(&UnknownParameters::Count, counts)});
}

}  // namespace

size_t LoopCount(const config::Server& server) {
  if (server.loops > 0) {
    return static_cast<size_t>(server.loops);
  }
  return std::min(process::CpuLimit(), rolepage::kMaxLoops);
}

Process::Process(config::Config config) : config_(std::move(config)) {}

absl::StatusOr<std::unique_ptr<Process>> Process::Create(config::Config config,
                                                         std::string_view version) {
  std::unique_ptr<Process> process(new Process(std::move(config)));
  AURORA_RETURN_IF_ERROR(process->Open(version));
  return process;
}

absl::Status Process::Open(std::string_view version) {
  AURORA_RETURN_IF_ERROR(OpenDirectories());
  registry_ = std::make_unique<metrics::Registry>("data-plane", version, "");
  mailbox_ = std::make_unique<uv::Mailbox>(loop_, kMailboxCapacity);
  mailbox_->Unref();
  calls_.emplace(loop_, *mailbox_);
  calls_->Listen(config_.storage.runtime_dir);
  routes_.emplace(*calls_, *registry_, ops_);
  metering_.emplace(config_, *page_);
  bodies_.emplace(config_.server);
  capacity_ = std::make_shared<CapacityWiring>(loop_, workers_, snapshots_, bodies_->budget()->total());
  registry_->Add(capacity_);
  limits_.emplace(config_, loops_, workers_, snapshots_, *metering_, *capacity_);
  providers_.emplace(config_, loop_, workers_, snapshots_, *metering_, limits_->driver(), *calls_);
  AURORA_ASSIGN_OR_RETURN(telemetry_, TelemetryWiring::Create(config_, loops_, version, *registry_));
  jwt_.emplace(config_, loops_);
  reach_.emplace(ReachWiring::Deps{config_, *page_, workers_, snapshots_, *metering_, ops_, *mailbox_}, loop_, *calls_,
                 *registry_);
  jobs_.emplace(JobWiring::Deps{config_, workers_, snapshots_, *metering_, ops_, *mailbox_}, loop_, *calls_);
  AURORA_RETURN_IF_ERROR(StartWorkers());
  AURORA_RETURN_IF_ERROR(OpenOps());
  StartMetering();
  AURORA_RETURN_IF_ERROR(export_.Start(config_, version, *registry_, *page_));
  StartPolicy();
  tick_ = std::make_unique<uv::Timer>(loop_, [this] { Tick(); });
  tick_->Start(kTick);
  second_due_ = uv::Loop::Now() + Duration::Seconds(1);
  term_ = std::make_unique<uv::Signal>(loop_, SIGTERM, [this] { Stopping(); });
  interrupt_ = std::make_unique<uv::Signal>(loop_, SIGINT, [this] { Stopping(); });
  return absl::OkStatus();
}

absl::Status Process::OpenDirectories() {
  for (const std::string& directory : {config_.storage.state_dir, config_.storage.runtime_dir}) {
    std::error_code error;
    std::filesystem::create_directories(directory, error);
    if (error) {
      return InvalidArgument(
          directory + ": " + error.message() +
          ": create it for this user or set storage.state_dir and storage.runtime_dir");
    }
  }

  for (bool logged = false;; logged = true) {
    // During a switch the control plane holds the lock of this process.
    const bool was_switching = rolepage::SwitchIsPending(config_.storage.state_dir);
    absl::Status locked = TakeLocks();
    const bool must_wait = locked.ok() ? MustReleaseFiles() : was_switching && absl::IsUnavailable(locked);
    if (!must_wait) {
      return locked;
    }

    page_.reset();
    lock_.reset();
    if (!logged) {
      log::Warn("waiting for the control plane to complete the switch to another cluster");
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

bool Process::MustReleaseFiles() const {
  return config_.cluster.enabled && !page_->ControlPlaneAlive() && rolepage::SwitchIsPending(config_.storage.state_dir);
}

absl::Status Process::TakeLocks() {
  auto lock = WithPatience(absl::StatusCode::kUnavailable, [&] {
    return rolepage::LockFile::Acquire(config_.storage.state_dir + "/dataplane.lock");
  });
  AURORA_RETURN_IF_ERROR(lock.status());
  lock_.emplace(*std::move(lock));
  auto page = WithPatience(absl::StatusCode::kUnavailable, [&] {
    return rolepage::DataPage::Open(config_.storage.runtime_dir + "/role.page", loops_, RandomWord());
  });
  AURORA_RETURN_IF_ERROR(page.status());
  page_ = *std::move(page);
  return absl::OkStatus();
}

Worker::Options Process::WorkerOptions(size_t index, const loop::ServerOptions& server) {
  Worker::Options worker;
  worker.index = index;
  worker.seed = RandomWord();
  worker.server = server;
  worker.ops = &ops_;
  worker.clustered = config_.cluster.enabled;
  worker.runtime_dir = config_.storage.runtime_dir;
  worker.on_refused = [this](std::string_view address, const loop::RejectedRequests& rejected) {
    key_watch_.Refused(address, rejected.redacted_key, rejected.count, uv::Loop::Now());
  };
  metering_->Wire(worker);
  limits_->Wire(worker);
  capacity_->Wire(worker);
  providers_->Wire(worker);
  telemetry_->Wire(worker);
  jwt_->Wire(worker);
  role_->Wire(worker);
  bodies_->Wire(worker);
  cache_->Wire(worker);
  restored_->Wire(worker);
  agents_->Wire(worker);
  failover_->Wire(worker);
  reach_->Wire(worker);
  jobs_->Wire(worker);
  worker.on_tick = [this, of_role = std::move(worker.on_tick)](size_t loop) {
    of_role(loop);
    HurryTick();
  };
  return worker;
}

absl::Status Process::StartWorkers() {
  AURORA_ASSIGN_OR_RETURN(upstream::OutboundProxy proxy, upstream::OutboundProxy::Create(config_.proxy));
  AURORA_ASSIGN_OR_RETURN(
      Listeners listeners,
      BindListeners(config_.server.listen, static_cast<int>(loops_), kPatience, "server.listen"));
  std::optional<Listeners> peers;
  if (config_.cluster.enabled) {
    auto bound = BindListeners(config_.cluster.peer_listen, static_cast<int>(loops_), kPatience, "cluster.peer_listen");
    AURORA_RETURN_IF_ERROR(bound.status());
    peers = *std::move(bound);
  }
  role_.emplace(config_, *page_, workers_, ops_, limits_->driver(), *mailbox_);
  role_->WatchSync(reach_->AwaitsPeers());
  cache_.emplace(config_, *registry_, *calls_);
  restored_.emplace(config_, loop_, *calls_);
  agents_.emplace(config_.server, workers_, *metering_, *calls_);
  failover_.emplace(config_.cluster, *page_);
  loop::ServerOptions options = OptionsFrom(config_, std::move(proxy), loops_);
  options.exchange.unknown_names = UnknownNamesFrom(config_.server, *metering_, *registry_);
  for (size_t i = 0; i < loops_; ++i) {
    workers_.Add(WorkerOptions(i, options));
  }
  workers_.Register(*registry_);
  failover_->Register(*registry_);
  tls_.emplace(config_, workers_);
  AURORA_RETURN_IF_ERROR(tls_->Load());
  for (size_t i = 0; i < loops_; ++i) {
    AURORA_RETURN_IF_ERROR(workers_.all()[i]->Listen(std::move(listeners.fds[i])));
    if (peers.has_value()) {
      AURORA_RETURN_IF_ERROR(workers_.all()[i]->ListenForPeers(std::move(peers->fds[i])));
    }
  }
  for (const auto& worker : workers_.all()) {
    worker->Start();
  }
  log::Info("listening",
            {{"address", config_.server.listen.host}, {"port", listeners.port}, {"loops", loops_}});
  return absl::OkStatus();
}

absl::Status Process::OpenOps() {
  AddBackupCalls(limits_->driver(), *calls_);
  AddBudgetCalls(*limits_, snapshots_, *calls_);
  metering_->AddCalls(*calls_);
  AddErasureCalls(*metering_, *cache_, *calls_);
  explain_.emplace(workers_, snapshots_, reach_->monitor(), *calls_);
  plans_.emplace(config_, loop_, snapshots_, *calls_);
  httpd::Server::Options options;
  options.host = config_.metrics.dataplane_listen.host;
  options.port = config_.metrics.dataplane_listen.port;
  auto server = WithPatience(absl::StatusCode::kAlreadyExists, [&] {
    return httpd::Server::Open(
        loop_, options,
        [this](httpd::Request request, httpd::Responder responder) { routes_->Respond(request, responder); });
  });
  if (!server.ok()) {
    return WithContext("metrics.dataplane_listen: stop the process that listens there or choose another address",
                       server.status());
  }
  httpd_ = *std::move(server);
  return absl::OkStatus();
}

void Process::StartMetering() {
  hosting_ = SurveyHosting(config_);
  prices_.emplace(snapshots_, *metering_, limits_->corrector(), *calls_);
  metering_->Start([&prices = *prices_](const model::UsageRecord& record) { prices.ReportUnpriced(record); });
  metrics_ = std::make_shared<ProcessMetrics>(metering_->writer(), *page_);
  metrics_->SetBodyBudget(bodies_->budget());
  tls_->ReportExpiry(*metrics_);
  registry_->Add(metrics_);
}

void Process::StartPolicy() {
  providers_->RecallEarlierRun();
  jobs_->RecallEarlierRun();
  policy_.emplace(PolicyWiring::Deps{config_, *page_, workers_, snapshots_, limits_->driver(), metering_->writer(),
                                     ops_, *metrics_},
                  jwt_->MappedKeys(), std::move(hosting_));
  revocations_.emplace(*page_, policy_->reader(), *role_, *calls_);
  workers_.AcceptNodeHints(true);
}

void Process::Tick() {
  prices_->SaveUnpriced();
  reach_->Tick(*policy_);
  role_->WatchSync(reach_->AwaitsPeers());
  role_->PublishRolePage();
  role_->WatchRolePage(*metrics_);
  role_->WakeLoopsAtChange();
  policy_->RetireSnapshots();
  policy_->FollowKeyFiles();
  revocations_->ReleaseStored();
  restored_->Tick(snapshots_);
  capacity_->ResolvePools();
  ops_.SetDiscovering(policy_->discovering() || jwt_->AwaitsSigningKeys(uv::Loop::Now() - started_));
  limits::Driver& driver = limits_->driver();
  // While the policy has no limit, no request needs a hub, so a leaf becomes ready without one.
  const auto needs_no_hub = [&] {
    const auto snapshot = snapshots_.Latest();
    return driver.hub() != nullptr && snapshot != nullptr && !snapshot->counts;
  };
  ops_.SetCounting(driver.ready() ||
                   (uv::Loop::Now() - started_ > kCountingMax && (!driver.blocked() || needs_no_hub())));

  // A control plane that has died may not have announced its last commit.
  const bool control_plane_runs = page_->ControlPlaneAlive();
  workers_.source().SetControlPlaneConnected(control_plane_runs);
  if (std::exchange(control_plane_ran_, control_plane_runs) && !control_plane_runs) {
    policy_->reader().Look();
  }

  const Instant now = uv::Loop::Now();
  const bool second = now >= second_due_;
  if (second) {
    second_due_ = now + Duration::Seconds(1) - kTick / 2;
    providers_->Look(*capacity_->pools(), now);
    key_watch_.Look(now);
    policy_->WatchFile();
    jobs_->Tick();
    tls_->Reload(*metrics_);
    loop::LargeBlocks::OfProcess().Age();
  }
  if (second || !limits_->watched_budgets()) {
    limits_->WatchBudgets(*metrics_);
  }
  ArmTick(now);
  if (phase_ == Phase::kServing && MustReleaseFiles()) {
    log::Warn("this node switches to another cluster");
    BeginDrain(/*grace=*/Duration());
  }
  Advance();
}

void Process::ArmTick(Instant now) {
  const bool is_calm = !config_.cluster.enabled && ops_.Answer("/readyz", now).status == 200;
  const bool is_idle = is_calm && std::ranges::all_of(workers_.all(), &Worker::resting);
  ticks_slowly_ = is_idle;
  if (is_idle) {
    tick_->Start(kIdleTick);
  } else {
    tick_->Start(is_calm ? kStandaloneTick : kTick);
  }
}

// Runs on each loop that ticks. A request or a new policy may have left work for the main thread.
void Process::HurryTick() {
  if (ticks_slowly_.exchange(false)) {
    (void)mailbox_->Post([this] { tick_->Start(Duration()); });  // A full mailbox only leaves the tick slow.
  }
}

void Process::Stopping() {
  if (std::exchange(ending_, Ending::kExit) == Ending::kExit) {
    log::Warn("second stop signal: exiting immediately");
    log::Flush();
    std::_Exit(1);
  }
  if (phase_ == Phase::kServing) {
    BeginDrain(config_.server.drain_grace);
  }
}

void Process::BeginDrain(Duration grace) {
  log::Info("draining", {{"grace", grace},
                         {"timeout", drain_timeouts_.alone},
                         {"timeout_while_others_serve", drain_timeouts_.while_others_serve}});
  ops_.SetDraining();
  page_->SetDraining(true);
  for (const auto& worker : workers_.all()) {
    worker->RetireConnections();
  }
  tick_->Start(Duration());  // it may have been slow
  phase_ = Phase::kGrace;
  stopping_since_ = uv::Loop::Now();
  phase_ends_ = uv::Loop::Now() + grace;
}

bool Process::AwaitsLeaves(Instant now) {
  // A leaf that still sends requests after this time has no other hub, and would prolong every drain to its limit.
  constexpr Duration kLeavesMoveWithin = Duration::Seconds(5);
  // The other hubs need the last refunds, because this one may never return.
  constexpr Duration kRefundsSentWithin = Duration::Millis(300);
  if (limits_->driver().HoldsLeafRequests(stopping_since_ + kLeavesMoveWithin)) {
    leaves_settled_ = Instant::Never();
  } else if (leaves_settled_ == Instant::Never()) {
    leaves_settled_ = now + kRefundsSentWithin;
  }
  return now < leaves_settled_;
}

void Process::Advance() {
  const Instant now = uv::Loop::Now();
  if (phase_ == Phase::kGrace && now >= phase_ends_) {
    constexpr Duration kIdleMax = Duration::Seconds(3);
    for (const auto& worker : workers_.all()) {
      worker->StopAccepting(std::min(config_.server.drain_grace, kIdleMax));
    }
    phase_ = Phase::kDraining;
    phase_ends_ = now + drain_timeouts_.alone;
    long_drain_ends_ = now + drain_timeouts_.while_others_serve;
  }
  const bool awaits_leaves = phase_ != Phase::kServing && AwaitsLeaves(now);
  if (phase_ != Phase::kDraining) {
    return;
  }
  const bool drained = std::ranges::all_of(workers_.all(), [](const auto& one) { return one->drained(); });
  const Instant deadline = page_->OthersServe(rolepage::BoottimeNs()) ? long_drain_ends_ : phase_ends_;
  if ((!drained || awaits_leaves) && now < deadline) {
    return;
  }

  // The export has the rest of the short drain. A collector that is down must not hold each node for the long one.
  constexpr Duration kExportAfterLongDrain = Duration::Seconds(30);
  phase_ends_ = std::clamp(now + kExportAfterLongDrain, phase_ends_, deadline);

  uint64_t cut = 0;
  for (const auto& worker : workers_.all()) {
    worker->Stop();
    cut += worker->cut_count();
  }
  log::Info("drained", {{"cut", cut}});
  phase_ = Phase::kEnded;
  loop_.Stop();
}

Process::Ending Process::Run() {
  loop_.Run();
  return ending_;
}

// Open may have failed at any point, so each part may be absent.
Process::~Process() {
  workers_.AcceptNodeHints(false);
  policy_.reset();  // it publishes to the workers
  if (providers_.has_value()) {
    providers_->StopTrials();
  }
  if (jobs_.has_value()) {
    jobs_->StopPolling();
  }
  plans_.reset();
  workers_.Clear();
  restored_.reset();  // It saves now, because the export may outlast the grace period.
  telemetry_.reset();  // sends what the workers recorded
  if (capacity_ != nullptr) {
    capacity_->Stop();
  }
  if (metering_.has_value()) {
    metering_->Stop();  // what it still writes may call back into it, prices_, limits_ and the mailbox
  }
  limits_.reset();
  mailbox_.reset();  // the workers posted to it
  metrics_.reset();
  metering_.reset();
  tick_.reset();
  term_.reset();
  interrupt_.reset();
  httpd_.reset();
  export_.Stop(phase_ends_);  // last, because it may take long; a further signal now ends the process
}

}  // namespace aurora::server
