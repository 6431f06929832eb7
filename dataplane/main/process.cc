#include "dataplane/main/process.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <thread>
#include <utility>

#include <sched.h>

#include "dataplane/http/headers/cors.h"
#include "dataplane/telemetry/metering/earlier_run.h"
#include "dataplane/server/upstream/outbound_proxy.h"
#include "shared/crypto/random.h"
#include "shared/log/log.h"
#include "shared/rolepage/boottime.h"

namespace aurora::server {
namespace {

constexpr Duration kTick = Duration::Millis(50);
// Without a cluster nobody waits for the ticks of a node that is ready.
constexpr Duration kStandaloneTick = Duration::Millis(250);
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
  options.exchange.fetches_files = config.server.fetch_files != config::FetchFiles::kNone;
  // Clients may not choose what operators may not store.
  options.exchange.public_files_only =
      config.server.fetch_files != config::FetchFiles::kAny || !config.admin.allow_private_networks;
  options.exchange.revoke_running_streams = config.server.revoke_running_streams;
  options.exchange.node_id = config.cluster.node_id;
  if (!config.server.cors_origins.empty()) {
    options.exchange.cors = std::make_shared<const heads::Cors>(config.server.cors_origins);
  }
  options.spill_directory = config.storage.state_dir;
  options.head_timeout = config.server.limits.head_timeout;
  options.idle_timeout = config.server.limits.idle_timeout;
  options.connections_max =
      std::max<size_t>(1, static_cast<size_t>(config.server.limits.connections_max) / loops);
  options.high_watermark_bytes = static_cast<size_t>(config.server.slow_client_watermark_bytes);
  options.low_watermark_bytes = options.high_watermark_bytes / 4;
  options.proxy = std::make_shared<const upstream::OutboundProxy>(std::move(proxy));
  if (config.admin.ForwardOn(config.server.listen)) {
    model::Provider admin;
    admin.name = "admin";
    admin.host = config::IsWildcardHost(config.admin.rest_listen.host)
                     ? "127.0.0.1"
                     : config.admin.rest_listen.host;
    admin.port = config.admin.rest_listen.port;
    options.admin = std::move(admin);
  }
  return options;
}

}  // namespace

size_t LoopCount(const config::Server& server) {
  if (server.loops > 0) {
    return static_cast<size_t>(server.loops);
  }
  cpu_set_t cpus;
  CPU_ZERO(&cpus);
  const int count = sched_getaffinity(0, sizeof cpus, &cpus) == 0 ? CPU_COUNT(&cpus) : 1;
  return std::min(static_cast<size_t>(std::max(count, 1)), rolepage::kMaxLoops);
}

Process::Process(config::Config config)
    : config_(std::move(config)),
      sync_gate_({config_.cluster.enabled, config_.cluster.stale_policy == config::StalePolicy::kRefuse}) {}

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
  WatchProviders();
  StartLimits();
  AURORA_RETURN_IF_ERROR(StartTelemetry(version));
  StartJwt();
  AURORA_RETURN_IF_ERROR(StartWorkers());
  AURORA_RETURN_IF_ERROR(OpenOps());
  StartMetering();
  metrics_ = std::make_shared<ProcessMetrics>(*metering_, *page_);
  metrics_->SetBodyBudget(bodies_);
  TellCertificateEnds();
  registry_->Add(metrics_);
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
  auto lock = WithPatience(absl::StatusCode::kUnavailable, [&] {
    return rolepage::LockFile::Acquire(config_.storage.state_dir + "/dataplane.lock");
  });
  AURORA_RETURN_IF_ERROR(lock.status());
  lock_.emplace(*std::move(lock));
  auto page = WithPatience(absl::StatusCode::kUnavailable, [&] {
    return rolepage::DataPage::Open(config_.storage.runtime_dir + "/role.page",
                                    LoopCount(config_.server), RandomWord());
  });
  AURORA_RETURN_IF_ERROR(page.status());
  page_ = *std::move(page);
  return absl::OkStatus();
}

Worker::Options Process::WorkerOptions(size_t index, const loop::ServerOptions& server) {
  loop_metrics_.push_back(std::make_shared<loop::LoopMetrics>());
  rings_.push_back(std::make_unique<metering::UsageRing>());
  Worker::Options worker;
  worker.index = index;
  worker.seed = RandomWord();
  worker.server = server;
  worker.metrics = loop_metrics_.back();
  worker.ops = ops_.get();
  worker.usage = [ring = rings_.back().get()](const model::UsageRecord& record) { return ring->Push(record); };
  worker.on_tick = [this](size_t i) { page_->CopyCloseSeq(i); };
  worker.on_breaker = [watch = provider_watch_.get()](const model::Provider& provider, std::string_view model,
                                                      bool open) { watch->BreakerChanged(provider, model, open); };
  WatchTrouble(worker);
  worker.failed_before = [watch = provider_watch_.get()](const model::Provider& provider, std::string_view model) {
    return watch->Failing(provider, model);
  };
  // If the mailbox is full, the next tick publishes it.
  worker.on_applied = [this] { (void)mailbox_->Post([this] { PublishRolePage(); }); };
  worker.term = [this] { return page_->term(); };
  worker.words = &limits_->words();
  worker.keeper = limits_.get();
  worker.park = config_.quota.park;
  worker.responses = responses_.get();
  worker.clustered = config_.cluster.enabled;
  worker.objects_socket = config_.storage.runtime_dir + "/objects.sock";
  // There is no policy, and so no such text, before metering has started.
  worker.texts = {[this](model::KeptText text) { metering_->SaveText(std::move(text)); },
                  static_cast<size_t>(config_.server.audit_body_max_bytes)};
  worker.handlers = HandlerOptions();
  worker.cache = Cache();
  worker.recorder = RecorderOf(index);
  worker.jwt = JwtReaderOf(index);
  if (gated() || passes_on()) {
    worker.every_node_serves = !gated();
    failover_metrics_.push_back(std::make_shared<loop::FailoverMetrics>());
    if (hold_budget_ == nullptr) {
      hold_budget_ = std::make_shared<loop::SharedHoldBudget>();
    }
    loop::FailoverOptions failover;
    failover.page = page_.get();
    failover.node_id = config_.cluster.node_id;
    failover.rules.forwards = config_.cluster.passive_behavior == config::PassiveBehavior::kForward;
    failover.peer_tls = config_.cluster.tls.enabled();
    failover.budget = hold_budget_;
    failover.metrics = failover_metrics_.back();
    worker.failover = std::move(failover);
  }
  return worker;
}

absl::Status Process::StartWorkers() {
  const size_t loops = LoopCount(config_.server);
  AURORA_ASSIGN_OR_RETURN(upstream::OutboundProxy proxy, upstream::OutboundProxy::Create(config_.proxy));
  AURORA_ASSIGN_OR_RETURN(
      Listeners listeners,
      BindListeners(config_.server.listen, static_cast<int>(loops), kPatience, "server.listen"));
  std::optional<Listeners> peers;
  if (config_.cluster.enabled) {
    auto bound = BindListeners(config_.cluster.peer_listen, static_cast<int>(loops), kPatience, "cluster.peer_listen");
    AURORA_RETURN_IF_ERROR(bound.status());
    peers = *std::move(bound);
  }
  ops_ = std::make_unique<probes::Ops>(loops);
  ops_->SetRoleSource([this] { return RoleNow(); });
  WatchSync();
  loop::ServerOptions options = OptionsFrom(config_, std::move(proxy), loops);
  BoundBodies(options);
  for (size_t i = 0; i < loops; ++i) {
    workers_.push_back(std::make_unique<Worker>(WorkerOptions(i, options)));
  }
  source_ = std::make_shared<loop::MetricsSource>(loop_metrics_);
  registry_->Add(source_);
  if (gated() || passes_on()) {
    failover_source_ = std::make_shared<loop::FailoverSource>(failover_metrics_, [this] {
      const std::optional<bool> open = gated() ? std::optional(page_->GateOpen(rolepage::BoottimeNs())) : std::nullopt;
      return loop::FailoverSource::Now{open, hold_budget_->requests()};
    });
    registry_->Add(failover_source_);
  }
  AURORA_RETURN_IF_ERROR(LoadCertificate());
  AURORA_RETURN_IF_ERROR(LoadPeerTls());
  for (size_t i = 0; i < loops; ++i) {
    AURORA_RETURN_IF_ERROR(workers_[i]->Listen(std::move(listeners.fds[i])));
    if (peers.has_value()) {
      AURORA_RETURN_IF_ERROR(workers_[i]->ListenForPeers(std::move(peers->fds[i])));
    }
  }
  for (const auto& worker : workers_) {
    worker->Start();
  }
  log::Info("listening",
            {{"address", config_.server.listen.host}, {"port", listeners.port}, {"loops", loops}});
  return absl::OkStatus();
}

absl::Status Process::OpenOps() {
  httpd::Server::Options options;
  options.host = config_.metrics.dataplane_listen.host;
  options.port = config_.metrics.dataplane_listen.port;
  auto server = WithPatience(absl::StatusCode::kAlreadyExists, [&] {
    return httpd::Server::Open(
        loop_, options,
        [this](httpd::Request request, httpd::Responder responder) { Answer(request, responder); });
  });
  if (!server.ok()) {
    return WithContext("metrics.dataplane_listen: stop the process that listens there or choose another address",
                       server.status());
  }
  httpd_ = *std::move(server);
  return absl::OkStatus();
}

void Process::Answer(const httpd::Request& request, const httpd::Responder& responder) {
  if (request.path == "/metrics") {
    responder.Send({.status = 200,
                    .content_type = std::string(metrics::Registry::kContentType),
                    .headers = {},
                    .body = registry_->Render()});
  } else if (request.path == "/debug/exchanges") {
    AnswerExchanges(request, responder);
  } else if (request.path == "/usage/reprice") {
    AnswerReprice(request, responder);
  } else if (request.path == "/explain") {
    AnswerExplain(request, responder);
  } else if (request.path == "/responses") {
    AnswerResponsePage(request, responder);
  } else if (request.path == "/limits") {
    AnswerLimits(request, responder);
  } else if (request.path == "/models") {
    AnswerModels(request, responder);
  } else if (request.path == "/providers") {
    AnswerProviders(request, responder);
  } else if (request.path == "/providers/test") {
    AnswerTrial(request, responder);
  } else if (request.path == "/mcp/tools") {
    AnswerMcpTools(request, responder);
  } else if (probes::Ops::IsOpsPath(request.path)) {
    probes::OpsAnswer answer = ops_->Answer(request.path, uv::Loop::Now());
    responder.Send({.status = answer.status,
                    .content_type = "application/json",
                    .headers = {},
                    .body = std::move(answer.body)});
  } else {
    responder.Send(
        404,
        "not found; available paths are /metrics, /livez, /readyz, /health, /active, /passive and /leader\n");
  }
}

void Process::StartMetering() {
  metering::Options options;
  options.path = config_.storage.state_dir + "/traffic.db";
  options.node_id = config_.cluster.node_id;
  options.min_free_bytes = static_cast<uint64_t>(config_.storage.min_free_bytes);
  options.max_age = config_.storage.traffic_max_age;
  options.max_bytes = static_cast<uint64_t>(config_.storage.traffic_max_bytes);
  options.texts_max_age = config_.storage.audit_max_age;
  options.texts_max_bytes = static_cast<uint64_t>(config_.storage.audit_max_bytes);
  ReportUsageHealth(options);
  options.on_unpriced = [this](const model::UsageRecord& record) { TellUnpriced(record); };
  std::vector<metering::UsageRing*> rings;
  for (const auto& ring : rings_) {
    rings.push_back(ring.get());
  }
  metering_ = std::make_unique<metering::Writer>(std::move(options), std::move(rings));
}

void Process::StartPolicy() {
  ops_->SetDiscovering(true);
  discovery_ = std::make_unique<snapshot::Discovery>(DiscoveryOptions());
  tokens_ = std::make_unique<snapshot::TokenKeeper>(TokenOptions());
  snapshot::ReaderOptions options;
  options.path = config_.storage.state_dir + "/aurora.db";
  options.environment = config_.providers;
  options.encryption_key = {config_.storage.encryption_key, config_.storage.encryption_key_previous};
  options.stored_public_only = !config_.admin.allow_private_networks;
  options.placer = limits_.get();
  options.region = config_.cluster.region;
  options.jwt_keys = JwtKeys();
  if (config_.cluster.enabled) {  // a failover must not depend on an announcement
    options.announced_poll_every = options.poll_every;
  }
  options.publish = [this](std::shared_ptr<const model::Snapshot> s) { Published(std::move(s)); };
  options.on_state = [this](const snapshot::ReaderState& state) { PolicyState(state); };
  auto reader = std::make_unique<snapshot::Reader>(std::move(options));
  const std::string traffic = config_.storage.state_dir + "/traffic.db";
  if (const auto events = metering::LoadEvents(traffic); events.ok()) {
    for (const metering::DataPlaneEvent& event : *events) {
      provider_watch_->Recall(event.type, event.text);
    }
  }
  // The lists of earlier runs are used until the providers answer.
  if (auto known = metering::LoadDiscovered(traffic); known.ok()) {
    for (metering::DiscoveredList& list : *known) {
      std::vector<snapshot::DiscoveredModel> models;
      for (std::string& name : list.models) {
        models.push_back({.id = std::move(name), .created_s = 0});
      }
      reader->SetDiscovered(std::move(list.provider), std::move(models));
    }
  }
  {
    std::lock_guard lock(mutex_);
    reader_ = std::move(reader);
  }
  commit_watch_ = std::make_unique<CommitWatch>(*page_, [this] {
    std::lock_guard lock(mutex_);
    if (reader_ != nullptr) {
      reader_->Look();
    }
  });
}

// Runs on the reader's thread.
void Process::Published(std::shared_ptr<const model::Snapshot> snapshot) {
  for (const auto& worker : workers_) {
    worker->Publish(snapshot);
  }
  discovery_->SetCatalog(snapshot->catalog);
  tokens_->SetCatalog(snapshot->catalog);
  source_->SetRevision(snapshot->revision);
  source_->SetCatalog(snapshot->catalog);
  source_->SetLoaded(std::chrono::duration_cast<std::chrono::seconds>(
                         std::chrono::system_clock::now().time_since_epoch())
                         .count());
  ops_->SetPolicyProblem("");
  std::lock_guard lock(mutex_);
  if (published_.empty()) {
    log::Info("policy loaded",
              {{"seq", snapshot->seq}, {"providers", snapshot->catalog->providers.size()}});
  }
  published_.push_back(std::move(snapshot));
}

void Process::RetireSnapshots() {
  std::lock_guard lock(mutex_);
  if (reader_ == nullptr) {
    return;
  }
  // Keeps the latest snapshot. An older one that nobody else uses is returned, so that it is not freed on a loop.
  for (size_t i = 0; i + 1 < published_.size();) {
    if (published_[i].use_count() == 1) {
      reader_->Retire(std::move(published_[i]));
      published_.erase(published_.begin() + static_cast<std::ptrdiff_t>(i));
    } else {
      ++i;
    }
  }
  if (!published_.empty()) {
    limits_->Reclaim(published_.front()->limits_generation);
  }
}

void Process::Tick() {
  SaveUnpriced();
  WatchSync();
  PublishRolePage();
  WatchRolePage();
  RetireSnapshots();
  ops_->SetDiscovering(!discovery_->first_round_done() || !tokens_->first_round_done() || ReadingJwtKeys());
  ops_->SetCounting(limits_->ready() || uv::Loop::Now() - started_ > kCountingMax);
  source_->SetControlPlaneConnected(page_->ControlPlaneAlive());
  const Instant now = uv::Loop::Now();
  const bool second = now >= second_due_;
  if (second) {
    second_due_ = now + Duration::Seconds(1) - kTick / 2;
    provider_watch_->Look(now);
    key_watch_.Look(now);
    ReloadCertificate();
    ReloadPeerTls();
  }
  if (second || !budget_watch_.looked()) {
    WatchBudgets();
  }
  const bool calm = !config_.cluster.enabled && ops_->Answer("/readyz", now).status == 200;
  tick_->Start(calm ? kStandaloneTick : kTick);
  Advance();
}

int Process::Run() {
  loop_.Run();
  return 0;
}

Process::~Process() {
  commit_watch_.reset();
  std::unique_ptr<snapshot::Reader> reader;
  {
    std::lock_guard lock(mutex_);
    reader = std::move(reader_);
  }
  reader.reset();  // destroyed before the discovery and the workers, because it calls both
  discovery_.reset();
  trials_.reset();
  tokens_.reset();
  workers_.clear();
  exporter_.reset();  // sends what the workers recorded
  limits_.reset();  // its thread takes mutex_ when it hears of other nodes
  if (metering_ != nullptr) {
    metering_->Stop();  // what it still writes may call back into it and the mailbox
  }
  mailbox_.reset();  // the workers posted to it
  metrics_.reset();
  metering_.reset();
  tick_.reset();
  term_.reset();
  interrupt_.reset();
  httpd_.reset();
}

}  // namespace aurora::server
