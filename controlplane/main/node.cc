#include "controlplane/main/node.h"

#include <atomic>
#include <csignal>
#include <functional>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "controlplane/admin/grpc/call_counts.h"
#include "controlplane/admin/grpc/face.h"
#include "controlplane/admin/handlers/access/token_book.h"
#include "controlplane/admin/handlers/access/token_uses.h"
#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/admin/handlers/token.h"
#include "controlplane/admin/oidc/issuer.h"
#include "controlplane/admin/rest/face.h"
#include "controlplane/admin/usage/traffic_events.h"
#include "controlplane/bucket/driver/service.h"
#include "controlplane/cluster/ca_service/service.h"
#include "controlplane/cluster/node/cluster.h"
#include "controlplane/cluster/node/departure.h"
#include "controlplane/cluster/node_db/open.h"
#include "controlplane/cluster/policy_sync/policy_sync.h"
#include "controlplane/cluster/policy_sync/propagation.h"
#include "controlplane/cluster/report/outage_scenarios.h"
#include "controlplane/cluster/transport/grpc_log.h"
#include "controlplane/main/background.h"
#include "controlplane/main/certificate_ends.h"
#include "controlplane/main/encryption_watch.h"
#include "controlplane/main/key_usage.h"
#include "controlplane/main/ops.h"
#include "controlplane/main/policy_rules.h"
#include "controlplane/main/problems.h"
#include "controlplane/main/restored_relay.h"
#include "controlplane/main/startup.h"
#include "controlplane/main/stored_objects.h"
#include "controlplane/main/wiring.h"
#include "controlplane/policy/backup/backup_dir.h"
#include "controlplane/policy/backup/backup_thread.h"
#include "controlplane/policy/store/store.h"
#include "controlplane/signin/driver/service.h"
#include "controlplane/startup_policy/keeper.h"
#include "controlplane/webhooks/sender/sender.h"
#include "shared/config/drain.h"
#include "shared/log/log.h"
#include "shared/rolepage/boottime.h"
#include "shared/rolepage/control_page.h"
#include "shared/rolepage/control_writer.h"
#include "shared/schema/aurora_db.h"

namespace aurora::node {
namespace {

constexpr size_t kMailboxMax = 65'536;
constexpr Duration kGrpcGrace = Duration::Seconds(2);
constexpr Duration kDrainMax = Duration::Seconds(5);
constexpr Duration kLivenessEvery = Duration::Seconds(1);
constexpr int kMarkEvery = 3;  // the feed's head is stored at every so many checks of the data plane

}  // namespace

class Node::Impl {
 public:
  Impl(config::Config config, startup_policy::SettingsSource& settings, std::string version)
      : config_(std::move(config)),
        version_(std::move(version)),
        issuer_(config_.admin.oidc.enabled() ? std::make_unique<oidc::Issuer>(config_, UnixMs) : nullptr),
        token_(config_.admin.master_key, &tokens_, IdentifyBy(issuer_.get())),
        counts_(std::make_shared<admin::CallCounts>()),
        registry_("controlplane", version_, version_),
        startup_(config_, settings),
        mailbox_(loop_, kMailboxMax),
        liveness_(loop_, [this] { services_.Tick(); }),
        drain_limit_(loop_, [this] { Stop("drain took too long"); }) {}
  ~Impl();

  absl::Status Open();
  absl::StatusOr<Ending> Run();

 private:
  absl::Status OpenState();
  absl::Status OpenCluster();
  void OpenHandlers();
  void ListServices();
  absl::Status OpenChannel();
  absl::Status OpenFaces();
  admin::Deps HandlerDeps();
  cluster::ClusterDeps HandClusterDeps();
  admin::NodeFacts Facts() const;
  std::vector<std::string> NotReady() const;
  bool StoreOpen() const { return store_->state().state == store::State::kOpen; }
  bool IsLoaded() const { return bucket_ == nullptr || bucket_->IsLoaded(); }
  void LookAtDataPlane();
  void LookForProblems();
  void ServeReloads();
  void ServeSignIn();
  void NoteFeedMark();
  void OnSignal(int signum);
  void Drain();
  void DrainFaces();
  void FaceDrained();
  void Stop(std::string_view why);

  const config::Config config_;
  const std::string version_;
  const Instant started_ = uv::Loop::Now();
  const uint64_t epoch_ = RandomEpoch();
  admin::TokenUses token_uses_{UnixMs() / 1000};
  admin::TokenBook tokens_{UnixMs, &token_uses_};
  std::unique_ptr<oidc::Issuer> issuer_;  // null: nobody signs in at an OpenID provider
  const admin::TokenCheck token_;
  const std::shared_ptr<admin::CallCounts> counts_;
  const std::shared_ptr<logins::LoginWatch> logins_ = std::make_shared<logins::LoginWatch>();
  metrics::Registry registry_;
  Problems problems_{config_.storage.state_dir, config_.cluster.node_id};
  startup_policy::Keeper startup_;
  std::optional<rolepage::LockFile> lock_;
  uv::Loop loop_;
  uv::Mailbox mailbox_;
  uv::Timer liveness_;
  uv::Timer drain_limit_;
  std::optional<cluster::Departure> departure_;
  std::vector<std::unique_ptr<uv::Signal>> signals_;
  std::unique_ptr<rolepage::ControlPage> page_;
  std::unique_ptr<sync::PropagationWatch> propagation_;
  identity::OpenedIdentity identity_;
  // True once aurora.db has stored the rollback. Only then may election.db forget it.
  const std::shared_ptr<std::atomic<bool>> rollback_noted_ = std::make_shared<std::atomic<bool>>(false);
  schema::Position marked_;
  int mark_in_ = 0;
  std::unique_ptr<store::Store> store_;
  std::unique_ptr<EncryptionWatch> encryption_;
  std::unique_ptr<traffic::TrafficEvents> traffic_events_;
  std::unique_ptr<backup::BackupThread> backups_;
  const std::shared_ptr<sync::HeadSignal> head_signal_ = std::make_shared<sync::HeadSignal>();
  std::unique_ptr<cluster::Cluster> cluster_;  // null: clustering is off
  std::unique_ptr<enrollment::Service> enrollment_;  // likewise
  std::shared_ptr<bucket::Service> bucket_;          // null: there is no bucket
  channel::Server channel_{loop_};
  std::unique_ptr<StoredObjects> objects_;
  RestoredRelay restored_{loop_, mailbox_, config_.storage.runtime_dir};
  KeyUsageReader key_usage_{mailbox_};
  std::unique_ptr<webhooks::Sender> webhooks_;
  std::unique_ptr<signin::Service> sign_in_;  // null: developers do not sign in
  std::unique_ptr<admin::Handlers> handlers_;
  std::shared_ptr<NodeMetrics> metrics_;
  std::shared_ptr<CertificateEnds> certificate_ends_;
  std::unique_ptr<OpsServer> ops_;
  std::unique_ptr<admin::RestFace> rest_;
  std::unique_ptr<admin::GrpcFace> grpc_;
  Background services_;
  std::thread grpc_shutdown_;
  bool data_plane_up_ = false;
  bool draining_ = false;
  Ending ending_ = Ending::kReopen;  // until a signal arrives
  int faces_open_ = 0;
};

// Destroys callers before the parts that answer them, so that no reply reaches a destroyed object.
Node::Impl::~Impl() {
  services_.Stop(Background::Stage::kBeforeApi);
  if (grpc_shutdown_.joinable()) {
    grpc_shutdown_.join();
  }
  grpc_.reset();
  rest_.reset();
  issuer_.reset();  // its answers go through the mailbox
  ops_.reset();
  metrics_.reset();
  services_.Stop(Background::Stage::kAfterApi);
  traffic_events_.reset();
  head_signal_->Set(nullptr);
  backups_.reset();  // its answers use the cluster and the store
  cluster_.reset();
  identity_.election.reset();
  store_.reset();
  handlers_.reset();
  mailbox_.Close();
}

absl::Status Node::Impl::Open() {
  AURORA_RETURN_IF_ERROR(OpenState());
  OpenHandlers();
  ListServices();
  services_.Start();
  AURORA_RETURN_IF_ERROR(OpenChannel());
  AURORA_RETURN_IF_ERROR(startup_.Start(loop_, *handlers_, identity_, BucketBy(bucket_.get(), config_)));
  return OpenFaces();
}

absl::Status Node::Impl::OpenState() {
  const config::Storage& storage = config_.storage;
  AURORA_ASSIGN_OR_RETURN(rolepage::LockFile lock, TakeDirectories(storage));
  lock_.emplace(std::move(lock));
  AURORA_ASSIGN_OR_RETURN(page_, TakeOver([&] {
                            return rolepage::ControlPage::Open(storage.runtime_dir + "/role.page");
                          }));
  if (!page_->rewritten().empty()) {
    log::Info("role page header rewritten", {{"why", page_->rewritten()}});
  }
  data_plane_up_ = page_->DataPlaneAlive();
  propagation_ = std::make_unique<sync::PropagationWatch>(loop_, mailbox_, *page_, epoch_, config_.cluster.node_id);

  AURORA_ASSIGN_OR_RETURN(identity_, identity::OpenIdentity(config_, epoch_));

  store::StoreOptions options;
  options.path = storage.state_dir + "/aurora.db";
  options.fresh_node_uid = identity_.identity.node_uid;
  options.epoch = epoch_;
  SetPolicyRules(&options);
  options.on_head = [signal = head_signal_, page = page_.get()](uint64_t head, uint64_t urgent) {
    page->writer().AnnounceCommit();
    signal->Tell(head, urgent);
  };
  // A new epoch changes no row, but the data plane must load it too.
  options.on_state = [next = std::move(options.on_state), page = page_.get()](const store::StoreState& state) {
    page->writer().AnnounceCommit();
    next(state);
  };
  tokens_.Follow(&options);
  const std::string db_path = options.path;
  store_ = std::make_unique<store::Store>(std::move(options));
  tokens_.Begin(store_.get());
  encryption_ = std::make_unique<EncryptionWatch>(config_, mailbox_, *store_, *page_);
  traffic_events_ = std::make_unique<traffic::TrafficEvents>(store_.get(), storage.state_dir + "/traffic.db");
  for (const identity::IdentityEvent& event : identity_.identity.events) {
    store_->AppendEvent("warning", event.type, event.message);
  }
  if (identity_.identity.aurora_lacks_cluster_id) {
    store_->SetMeta(std::string(schema::kMetaClusterId), identity_.identity.cluster_id);
  }
  if (identity_.identity.rolled_back.empty()) {
    *rollback_noted_ = true;
  } else {
    store_->SetMeta(std::string(schema::kMetaRestored), identity_.identity.rolled_back,
                    [noted = rollback_noted_](const absl::Status& stored) { *noted = stored.ok(); });
  }
  backups_ = std::make_unique<backup::BackupThread>(store_.get(), db_path, UnixMs,
                                                    backup::NewestBackupMs(storage.BackupDir()));
  backups_->Watch(storage.BackupDir(), storage.backup_interval);
  metrics_ = std::make_shared<NodeMetrics>(*store_, *page_, *backups_, db_path);
  registry_.Add(metrics_);
  registry_.Add(counts_);
  registry_.Add(logins_);
  if (issuer_ != nullptr) {
    registry_.Add(issuer_->metrics());
  }
  certificate_ends_ = std::make_shared<CertificateEnds>(config_);
  registry_.Add(certificate_ends_);
  return config_.cluster.enabled ? OpenCluster() : absl::OkStatus();
}

absl::Status Node::Impl::OpenCluster() {
  AURORA_ASSIGN_OR_RETURN(cluster_, TakeOver([&] { return cluster::Cluster::Open(HandClusterDeps()); }));
  registry_.Add(cluster_->metrics());
  if (!config_.storage.bucket_url.empty()) {
    bucket_ = std::make_shared<bucket::Service>(
        bucket::Service::Deps{config_, loop_, mailbox_, *cluster_, *store_, *page_, identity_.identity.node_uid});
    registry_.Add(bucket_);
  }

  head_signal_->Set([this](uint64_t head, uint64_t urgent) {
    cluster_->OnHead(head, urgent);
    if (bucket_ != nullptr) {
      bucket_->revocations().OnHead(head, urgent);
    }
  });
  return absl::OkStatus();
}

void Node::Impl::OpenHandlers() {
  admin::Deps deps = HandlerDeps();
  sign_in_ = config_.server.sign_in.enabled ? std::make_unique<signin::Service>(mailbox_, deps) : nullptr;
  objects_ = std::make_unique<StoredObjects>(channel_, mailbox_, deps,
                                             [this](auto& read, auto& to) { key_usage_.Read(*handlers_, read, to); });
  webhooks_ = std::make_unique<webhooks::Sender>(mailbox_, deps);
  deps.test_webhook = std::bind_front(&webhooks::Sender::Test, webhooks_.get());
  enrollment_ = cluster_ == nullptr ? nullptr : std::make_unique<enrollment::Service>(loop_, mailbox_, *cluster_, deps);
  deps.enrollment = enrollment_.get();
  handlers_ = std::make_unique<admin::Handlers>(std::move(deps));
}

void Node::Impl::ListServices() {
  constexpr Background::Stage kBeforeApi = Background::Stage::kBeforeApi;
  peers::Dispatcher* const calls = &handlers_->peer_calls();

  // It stops first, because the next one may be waiting for the bucket.
  if (bucket_ != nullptr) {
    services_.Add({.tick = [this] { bucket_->Tick(); }, .stop = [this] { bucket_->Stop(); }, .stops = kBeforeApi});
  }
  // Open starts this one last, because its failure ends the process.
  services_.Add({.tick =
                     [this] {
                       startup_.Tick();
                       if (!startup_.failure().ok()) {
                         Stop("the policy of the settings file is rejected");
                       }
                     },
                 .stop = [this] { startup_.Stop(); },
                 .stops = kBeforeApi});
  services_.Add({.start = [this] { ServeReloads(); }});
  calls->Handle(peers::kFileVersion, [this](peers::Empty, const auto& reply) { reply(startup_.FileVersion()); });
  services_.Add({.tick = [this] { NoteFeedMark(); }});
  services_.Add({.tick = [this] { traffic_events_->Look(); }});
  services_.Add({.tick = [this] { handlers_->Tick(); }, .stop = [this] { handlers_->Stop(); }});
  services_.Add({.tick = [this] { metrics_->SetAlarms(handlers_->Alarms()); }});
  services_.Add({.start = [this, calls] { objects_->HandleCalls(*calls); }, .stop = [this] { objects_->Stop(); }});
  services_.Add({.start = [this, calls] { webhooks_->HandleCalls(*calls); },
                 .tick = [this] { webhooks_->Tick(); },
                 .stop = [this] { webhooks_->Stop(); }});
  services_.Add({.start = [this, calls] { restored_.Start(cluster_.get(), channel_, *calls); }});

  if (enrollment_ != nullptr) {
    // gRPC waits for the responses to invitations.
    services_.Add({.start = [this, calls] { enrollment_->Start(*calls); },
                   .stop = [this] { enrollment_->Stop(); },
                   .stops = kBeforeApi});
  }
  if (sign_in_ != nullptr) {
    services_.Add({.start = [this] { ServeSignIn(); },
                   .tick = [this] { sign_in_->Tick(); },
                   .stop = [this] { sign_in_->Stop(); }});
  }

  services_.Add(
      {.start = [this, calls] { encryption_->HandleCalls(*calls); }, .tick = [this] { encryption_->Tick(); }});
  services_.Add({.tick = [this] { LookForProblems(); }});
  services_.Add({.tick = [this] { certificate_ends_->Look(); }});
  services_.Add({.tick = [this] { LookAtDataPlane(); }});
  if (bucket_ != nullptr) {
    services_.Add({.start = [this, calls] { bucket_->Start(*calls); }});
  }
}

void Node::Impl::ServeReloads() {
  channel_.Serve(channel::Service::kReload, [this](const std::string& path, const channel::Reply& reply) {
    const auto reply_on_loop = [this, reply](const channel::Result& result) {
      (void)mailbox_.Post([reply, result] { reply(result); });  // It fails only if the node is stopping.
    };
    startup_.RequestReload({path, reply_on_loop});
  });
}

void Node::Impl::ServeSignIn() {
  sign_in_->HandleCalls(handlers_->peer_calls());
  sign_in_->Serve(channel_, *handlers_, std::bind_front(&KeyUsageReader::ReadPerson, &key_usage_, handlers_.get()));
  registry_.Add(sign_in_->metrics());
}

absl::Status Node::Impl::OpenChannel() {
  const absl::Status listening = channel_.Listen(config_.storage.runtime_dir + channel::kControlPlaneSocket);
  if (!listening.ok()) {
    log::Error("the data plane cannot call this process; check storage.runtime_dir and restart", {{"why", listening}});
  }
  return sign_in_ == nullptr ? absl::OkStatus() : listening;
}

cluster::ClusterDeps Node::Impl::HandClusterDeps() {
  cluster::ClusterDeps deps;
  deps.loop = &loop_;
  deps.mailbox = &mailbox_;
  deps.config = &config_;
  deps.store = store_.get();
  deps.page = page_.get();
  deps.rolled_back = !identity_.identity.rolled_back.empty();
  deps.election = identity_.election.get();
  deps.stored = identity_.stored;
  deps.node_uid = identity_.identity.node_uid;
  deps.cluster_id = identity_.identity.cluster_id;
  deps.cluster_of_bucket = bucket::ClusterOfBucket(config_);
  deps.version = version_;
  deps.epoch = epoch_;
  deps.may_serve = [this] {
    return cluster_ != nullptr && IsLoaded() && startup_.MayServe() && encryption_->MayServe(*cluster_);
  };
  deps.on_held_revocation = [this](const v1::Revocation& revocation) { tokens_.Hold(revocation); };
  deps.restart = [this] {
    if (!std::exchange(draining_, true)) {
      Drain();
    }
  };
  deps.warning = [this] {
    const std::string of_bucket = bucket_ == nullptr ? "" : bucket_->Warning();
    return of_bucket.empty() ? problems_.Warning() : of_bucket;
  };
  deps.local = [this] {
    roster::LocalState local;
    const admin::NodeFacts facts = Facts();
    const store::StoreState state = store_->state();
    local.data_plane = facts.data_plane;
    local.problem = facts.problems.empty() ? "" : facts.problems.front();
    local.problem = state.reason.empty() ? local.problem : "policy store: " + state.reason;
    const std::optional<rolepage::DataState> data = page_->Data();
    local.load = data.has_value() ? data->in_flight : 0;
    return local;
  };
  return deps;
}

admin::Deps Node::Impl::HandlerDeps() {
  admin::Deps deps;
  deps.store = store_.get();
  deps.config = &config_;
  deps.cluster = cluster_.get();
  deps.lone_outages = cluster::ScenariosOfLoneNode(config_.cluster);
  deps.enforcement = EnforcementBy(cluster_.get(), propagation_.get());
  deps.facts = [this] { return Facts(); };
  deps.unix_ms = UnixMs;
  deps.token_uses = &token_uses_;
  deps.traffic_path = config_.storage.state_dir + "/traffic.db";
  deps.sums_path = config_.storage.state_dir + "/usage_sums.db";
  deps.totals_path = config_.storage.state_dir + "/usage_totals.db";
  deps.audit_copies_path = config_.storage.state_dir + "/audit_copies.db";
  deps.policy_path = config_.storage.state_dir + "/aurora.db";
  deps.backups = backups_.get();
  deps.backup_dir = config_.storage.BackupDir();
  deps.is_loaded = [this] { return IsLoaded(); };
  if (bucket_ != nullptr) {
    deps.bucket = &bucket_->backups();
    deps.former_logs = &bucket_->former_logs();
    deps.enforcement = bucket_->Extend(std::move(deps.enforcement));
  }
  return deps;
}

absl::Status Node::Impl::OpenFaces() {
  streams::RouteGrpcLog();  // needed without a cluster too, because the admin API also uses gRPC
  const config::HostPort& rest = config_.admin.rest_listen;
  AURORA_ASSIGN_OR_RETURN(
      ops_, TakeOver([&] {
        return OpsServer::Open(loop_, mailbox_, config_.metrics.controlplane_listen,
                               {store_.get(), &registry_, metrics_, [this] { return NotReady(); }});
      }));
  AURORA_ASSIGN_OR_RETURN(rest_, TakeOver([&] {
                            admin::RestFace::Options options;
                            options.http.host = rest.host;
                            options.http.port = rest.port;
                            options.handlers = handlers_.get();
                            options.token = &token_;
                            options.logins = logins_.get();
                            options.issuer = issuer_.get();
                            options.store_open = [this] { return StoreOpen(); };
                            options.tls = config_.admin.tls;
                            options.node_id = config_.cluster.node_id;
                            options.client_port = {config_.server.listen, config_.server.tls.enabled()};
                            options.proxies = {.trusted = config::TrustedProxies(config_.server.trusted_proxies),
                                               .relay_proof = config::RelayProof(config_.admin.master_key),
                                               .public_url = config_.server.public_url};
                            options.record_client_addresses = config_.server.record_client_addresses;
                            return admin::RestFace::Open(loop_, mailbox_, std::move(options));
                          }));
  AURORA_ASSIGN_OR_RETURN(
      grpc_, TakeOver([&] {
        admin::GrpcFace::Options options{config_.admin, handlers_.get(), &token_, counts_.get(), logins_.get()};
        options.clients = {config::TrustedProxies(config_.server.trusted_proxies),
                           config_.server.record_client_addresses};
        return admin::GrpcFace::Open(options);
      }));
  faces_open_ = cluster_ == nullptr ? 2 : 3;
  return absl::OkStatus();
}

// May be called from any thread.
admin::NodeFacts Node::Impl::Facts() const {
  admin::NodeFacts facts;
  facts.version = version_;
  facts.problems = enrollment_ == nullptr ? problems_.List() : enrollment_->WithOwnProblem(problems_.List());
  facts.warnings = sign_in_ == nullptr ? std::vector<std::string>() : sign_in_->Warnings();
  startup_.AddToStatus(facts);
  facts.uptime_seconds = (uv::Loop::Now() - started_).micros() / 1'000'000;
  const std::optional<rolepage::DataState> data = page_->Data();
  facts.data_plane = !data.has_value() ? "down" : data->draining ? "draining" : "up";
  facts.traffic_reason = data.has_value() ? page_->TrafficReason(rolepage::BoottimeNs()) : "";
  facts.export_oldest_us = data.has_value() && data->exports ? std::optional(data->export_oldest_us) : std::nullopt;
  if (data.has_value() && data->applied.epoch == epoch_) {
    facts.applied_seq = static_cast<int64_t>(data->applied.seq);
  }
  return facts;
}

std::vector<std::string> Node::Impl::NotReady() const {
  std::vector<std::string> reasons;
  if (draining_) {
    reasons.emplace_back("draining: the process is shutting down");
  }
  const store::StoreState state = store_->state();
  if (state.state != store::State::kOpen) {
    reasons.push_back("store " + std::string(store::StateName(state.state)) +
                      (state.reason.empty() ? "" : ": " + state.reason));
  }
  return reasons;
}

// Nothing waits for this write: with an older mark the next start only detects fewer rollbacks.
void Node::Impl::NoteFeedMark() {
  const schema::Position head = store_->head();
  if (--mark_in_ > 0 || identity_.election == nullptr || !*rollback_noted_ || head.epoch != epoch_ ||
      head == marked_) {
    return;
  }
  mark_in_ = kMarkEvery;
  marked_ = head;
  identity_.election->Submit([head](identity::ElectionDb& db) { return db.SetFeedMark(head); });
}

void Node::Impl::LookForProblems() {
  problems_.Update(page_->Data(), cluster_ == nullptr ? "" : cluster_->SyncProblem(), encryption_->Problem(),
                   handlers_->UsageFile(), *store_);
}

void Node::Impl::LookAtDataPlane() {
  const bool up = page_->DataPlaneAlive();
  if (up != data_plane_up_) {
    data_plane_up_ = up;
    up ? log::Info("data plane is up") : log::Warn("data plane is down");
  }
}

absl::StatusOr<Ending> Node::Impl::Run() {
  for (const int signum : {SIGTERM, SIGINT}) {
    signals_.push_back(std::make_unique<uv::Signal>(loop_, signum, [this, signum] { OnSignal(signum); }));
  }
  liveness_.StartRepeating(kLivenessEvery);
  log::Info("control plane is up", {{"version", version_},
                                    {"grpc_port", grpc_->port()},
                                    {"rest_port", rest_->port()},
                                    {"metrics_port", ops_->port()},
                                    {"socket", config_.admin.socket},
                                    {"data_plane_up", data_plane_up_}});
  loop_.Run();
  AURORA_RETURN_IF_ERROR(startup_.failure());
  return ending_;
}

// States: running -> departure -> draining (waiting requests are answered, the faces finish) -> stopped.
void Node::Impl::OnSignal(int signum) {
  ending_ = Ending::kExit;
  if (draining_) {
    Stop("second signal");
    return;
  }
  draining_ = true;
  log::Info("draining", {{"signal", signum}});
  if (cluster_ == nullptr) {
    Drain();
    return;
  }
  const Duration drain_max = config_.server.drain_grace + config::DrainTimeoutsOf(config_).while_others_serve;
  const auto hand_over = [this](const std::function<void()>& done) {
    handlers_->HandOver(bucket_ == nullptr ? done : [this, done] { bucket_->Finish(done); });
  };
  departure_.emplace(loop_, cluster::Departure::Deps{*cluster_, hand_over, *page_, drain_max}, [this] { Drain(); });
}

void Node::Impl::Drain() {
  sign_in_ == nullptr ? DrainFaces() : sign_in_->Drain([this] { DrainFaces(); });
}

void Node::Impl::DrainFaces() {
  propagation_->Stop();
  backups_->Stop();  // the faces wait for the answers of backups
  drain_limit_.Start(kDrainMax);
  rest_->Drain([this] { FaceDrained(); });
  if (cluster_ != nullptr) {
    cluster_->Leave([this] { FaceDrained(); });
  }
  // gRPC's Shutdown blocks, and the calls it waits for may need this loop, so it runs on a thread of its own.
  grpc_shutdown_ = std::thread([this]() noexcept {
    grpc_->Shutdown(kGrpcGrace);
    (void)mailbox_.Post([this] { FaceDrained(); });
  });
}

void Node::Impl::FaceDrained() {
  if (--faces_open_ == 0) {
    Stop("drained");
  }
}

void Node::Impl::Stop(std::string_view why) {
  log::Info("stopping", {{"why", why}});
  loop_.Stop();
}

Node::Node(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Node::~Node() = default;

absl::StatusOr<std::unique_ptr<Node>> Node::Open(config::Config config, startup_policy::SettingsSource& settings,
                                                 std::string version) {
  std::unique_ptr<Node> node(new Node(std::make_unique<Impl>(std::move(config), settings, std::move(version))));
  AURORA_RETURN_IF_ERROR(node->impl_->Open());
  return node;
}

absl::StatusOr<Ending> Node::Run() {
  return impl_->Run();
}

}  // namespace aurora::node
