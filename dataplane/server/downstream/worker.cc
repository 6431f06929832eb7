#include "dataplane/server/downstream/worker.h"

#include <algorithm>
#include <string>
#include <utility>

#include <poll.h>
#include <pthread.h>

#include "dataplane/base/types/unlisted.h"
#include "dataplane/limits/remote/client.h"
#include "dataplane/objects/registry/checked_files.h"
#include "dataplane/routing/capacity/pacer.h"
#include "shared/log/log.h"

namespace aurora::server {
namespace {
constexpr size_t kMailboxCapacity = 1024;
constexpr int kBacklog = 4096;
constexpr Duration kRestAfter = Duration::Millis(100);
constexpr std::string_view kBusyResponse =
    "HTTP/1.1 503 Service Unavailable\r\nRetry-After: 1\r\nx-aurora-not-executed: busy\r\nContent-Length: 0\r\n"
    "Connection: close\r\n\r\n";
}  // namespace

Worker::Worker(Options options)
    : options_(std::move(options)),
      state_(loop_, options_.server, *options_.metrics, *options_.ops, options_.usage, options_.seed),
      pool_(state_),
      warmth_(state_, pool_),
      peer_port_(*this),
      mailbox_(loop_, kMailboxCapacity),
      verdicts_(loop_, remote::kRequestsMax),
      tick_(loop_, [this] { Tick(); }) {
  state_.pool = &pool_;
  state_.limits = {};
  state_.context.cache = options_.cache;
  state_.context.recorder = options_.recorder;
  state_.tools.jwt = options_.jwt;
  pool_.SetPeerTrust(options_.peer_trust);
  const auto& post = state_.context.post = [this](std::function<void()> task) {
    (void)verdicts_.Post([this, task = std::move(task)] {
      state_.Refresh();
      task();
    });
  };
  guards_.SetMemory({options_.restored, post});
  guards_.SetFileChecks(objects::WasCheckedAtUpload);
  state_.context.capacity = options_.capacity;
  state_.context.usage_clock = options_.usage_clock;
  state_.health.set_outliers(options_.capacity == nullptr ? nullptr : &options_.capacity->outliers());
  if (options_.words != nullptr) {
    charges_ = std::make_unique<charges::Charges>(*options_.words, options_.index, *options_.keeper,
                                                  charges::Charges::Options{options_.park, post});
    state_.context.charges = charges_.get();
  }
  if (!options_.runtime_dir.empty()) {
    const auto refresh = [this] {
      state_.Refresh();
      return state_.context.UsageTimeUs();
    };
    ledger_ = std::make_unique<objects::LedgerClient>(
        loop_, objects::LedgerClient::Options{options_.runtime_dir, &state_.context.snapshot, charges_.get(), refresh,
                                              options_.jobs});
    state_.context.ledger = ledger_.get();
    state_.context.key_usage = ledger_.get();
  }
  if (options_.responses != nullptr) {
    responses_ = std::make_unique<responses::Source>(*options_.responses, state_.context.now,
                                                     options_.clustered ? ledger_.get() : nullptr);
    responses_->SetNext(&guards_);
    state_.context.steps = responses_.get();
    state_.tools.stores_responses = true;
  }
  if (options_.failover.has_value()) {
    loop::FailoverOptions failover = *options_.failover;
    failover.admission = options_.every_node_serves ? &state_.context.admission : nullptr;
    failover_ = std::make_unique<loop::LoopFailover>(std::move(failover));
    state_.failover = failover_.get();
    state_.context.gate = options_.every_node_serves ? nullptr : failover_.get();
  }
  if (options_.detour_observer != nullptr) {
    detours_ = std::make_unique<loop::LoopDetours>(*options_.detour_observer);
    state_.detours = detours_.get();
    state_.context.detours = &detours_->detours();
  }
}

Worker::~Worker() {
  Stop();
}

absl::Status Worker::Listen(Fd fd) {
  auto listener = uv::TcpListener::AdoptFd(loop_, fd.get(), kBacklog, this);
  if (!listener.ok()) {
    return listener.status();
  }
  fd.Release();
  listener_ = *std::move(listener);
  return absl::OkStatus();
}

absl::Status Worker::ListenForPeers(Fd fd) {
  auto listener = uv::TcpListener::AdoptFd(loop_, fd.get(), kBacklog, &peer_port_);
  if (!listener.ok()) {
    return listener.status();
  }
  fd.Release();
  peer_listener_ = *std::move(listener);
  return absl::OkStatus();
}

void Worker::Start() {
  tick_due_ = uv::Loop::Now() + tick_every_;
  tick_.StartRepeating(tick_every_);
  thread_ = std::thread([this] {
    pthread_setname_np(pthread_self(), ("aurora-loop-" + std::to_string(options_.index)).c_str());
    loop_.Run();
  });
}

void Worker::Post(uv::Mailbox::Task task) {
  if (!mailbox_.Post(std::move(task))) {
    log::Error("a loop's mailbox is full", {{"loop", options_.index}});
  }
}

void Worker::AddTo(std::shared_ptr<RunningReport> report) {
  Post([this, report = std::move(report)] {
    state_.Refresh();
    size_t total = 0;
    std::vector<std::string> entries;
    for (const auto& connection : connections_) {
      if (const exchange::Exchange* running = connection->running(); running != nullptr) {
        ++total;
        if (entries.size() < RunningReport::kEntriesMax) {
          entries.push_back(RunningReport::EntryOf(*running));
        }
      }
    }
    report->Add(total, std::move(entries));
  });
}

void Worker::Publish(std::shared_ptr<const model::Snapshot> snapshot) {
  Post([this, snapshot = std::move(snapshot)]() mutable { Adopt(std::move(snapshot)); });
}

void Worker::Adopt(std::shared_ptr<const model::Snapshot> snapshot) {
  state_.Refresh();
  state_.context.snapshot = std::move(snapshot);
  const uint64_t seq = state_.context.snapshot->seq;
  if (state_.context.snapshot->catalog != nullptr) {
    models_.reserve(state_.context.snapshot->catalog->providers.size());
    failing_.reserve(models_.capacity());
    pool_.Prepare(*state_.context.snapshot->catalog);
    handlers_.PolicyChanged();
    // It is never reset, because running requests keep the guardrails of their own snapshot.
    if (state_.context.steps == nullptr && state_.context.snapshot->catalog->guards != nullptr) {
      state_.context.steps = &guards_;
    }
    if (!std::exchange(recalled_, true)) {
      RecallFailures(*state_.context.snapshot->catalog);
    }
  }
  // Backwards, because a connection that ends moves the last one into its place.
  for (size_t i = connections_.size(); i-- > 0;) {
    if (i < connections_.size()) {
      connections_[i]->PolicyChanged();
    }
  }
  applied_epoch_.store(state_.context.snapshot->epoch, std::memory_order_release);
  applied_seq_.store(seq, std::memory_order_release);
  if (options_.on_applied) {
    options_.on_applied();
  }
}

void Worker::PublishDetours(std::shared_ptr<const detours::Table> table) {
  Post([this, table = std::move(table)]() mutable {
    state_.Refresh();
    detours_->Adopt(std::move(table), state_);
    AnnounceRoleChange();
  });
}

void Worker::AnnounceRoleChange() {
  for (size_t i = connections_.size(); i-- > 0;) {
    if (i < connections_.size()) {
      connections_[i]->RoleChanged();
    }
  }
}

void Worker::SetCertificate(std::shared_ptr<tls::ServerContext> context) {
  if (!thread_.joinable()) {  // must be called before the first connection
    certificate_ = std::move(context);
    return;
  }
  Post([this, context = std::move(context)]() mutable { certificate_ = std::move(context); });
}

void Worker::SetPeerTls(std::shared_ptr<tls::ServerContext> server, std::shared_ptr<tls::ClientContext> client) {
  if (!thread_.joinable()) {
    peer_certificate_ = std::move(server);
    pool_.SetPeerTrust(std::move(client));
    return;
  }
  Post([this, server = std::move(server), client = std::move(client)]() mutable {
    peer_certificate_ = std::move(server);
    pool_.SetPeerTrust(std::move(client));
  });
}

void Worker::RetireConnections() {
  Post([this] { state_.draining = true; });
}

void Worker::StopAccepting(Duration idle) {
  constexpr int kTries = 100;
  Post([this, idle] { ClosePorts(idle, kTries); });
}

void Worker::ClosePorts(Duration idle, int tries) {
  state_.Refresh();
  state_.draining = true;
  // The kernel resets connections that wait in the backlog of a port that is closed. So the loop accepts them first.
  pollfd port{listener_ == nullptr ? -1 : listener_->fd(), POLLIN, 0};
  if (tries > 0 && ::poll(&port, 1, 0) > 0) {
    Post([this, idle, tries] { ClosePorts(idle, tries - 1); });
    return;
  }
  listener_.reset();
  peer_listener_.reset();
  for (const std::unique_ptr<ClientConnection>& connection : connections_) {
    connection->CloseWhenDone(idle);
  }
  if (options_.capacity != nullptr) {
    options_.capacity->With([](capacity::Pacer& pacer, Instant now) { pacer.Drain(now); });
  }
  ports_closed_.store(true);
}

// A connection may remove itself from the list.
void Worker::EndSessions() {
  for (size_t i = connections_.size(); i-- > 0;) {
    if (i < connections_.size()) {
      connections_[i]->EndSession();
    }
  }
}

void Worker::Stop() {
  if (!thread_.joinable()) {
    return;
  }
  Post([this] {
    Shut();
    loop_.Stop();
  });
  thread_.join();
  mailbox_.Close();
  verdicts_.Close();
}

void Worker::Shut() {
  state_.Refresh();
  state_.draining = true;
  listener_.reset();
  peer_listener_.reset();
  uint64_t cut = 0;
  while (!connections_.empty()) {
    cut += connections_.back()->busy() ? uint64_t{1} : uint64_t{0};
    connections_.back()->ShutDown();
  }
  cut_count_ = cut;
}

void Worker::Accept(std::unique_ptr<uv::TcpStream> stream, const IpAddress& remote,
                    const std::shared_ptr<tls::ServerContext>& certificate, bool from_peer) {
  state_.Refresh();
  const memory::BodyBudget* const budget = state_.context.bodies;
  if (connections_.size() >= options_.server.connections_max ||
      (certificate != nullptr && budget != nullptr && budget->exhausted())) {
    state_.metrics.connection_errors[static_cast<size_t>(loop::ConnectionError::kOverLimit)].Add();
    // Without TLS, a peer sends its request at once, and could not tell that it was never read.
    if (from_peer && certificate == nullptr) {
      (void)stream->TryWrite(kBusyResponse);
    }
    return;
  }
  std::unique_ptr<tls::Session> session;
  if (certificate != nullptr) {
    auto made = tls::Session::Server(certificate);
    if (!made.ok()) {
      state_.metrics.connection_errors[static_cast<size_t>(loop::ConnectionError::kTls)].Add();
      return;
    }
    session = *std::move(made);
  }
  state_.metrics.connections.Add(1);
  state_.metrics.connections_total.Add();
  connections_.push_back(
      std::make_unique<ClientConnection>(state_, static_cast<ClientOwner&>(*this), remote, from_peer));
  connections_.back()->owner_index = connections_.size() - 1;
  connections_.back()->Start(std::move(stream), std::move(session));
}

void Worker::Gone(ClientConnection& connection) {
  const size_t hole = connection.owner_index;
  std::unique_ptr<ClientConnection> gone = std::move(connections_[hole]);
  if (hole + 1 != connections_.size()) {
    connections_[hole] = std::move(connections_.back());
    connections_[hole]->owner_index = hole;
  }
  connections_.pop_back();
  state_.metrics.connections.Add(-1);
  loop_.Retire(std::move(gone));
}

size_t Worker::client_queued_bytes() const {
  size_t sum = 0;
  for (const auto& connection : connections_) {
    sum += connection->queued_bytes();
  }
  return sum;
}

void Worker::TickIfResting() {
  Post([this] {
    if (resting()) {
      Tick();
    }
  });
}

void Worker::Tick() {
  // Every callback sets the time, so one has run if the time is no longer that of the last tick.
  if (state_.context.now != ticked_at_) {
    called_at_ = state_.context.now;
  }

  state_.Refresh();
  const Instant now = state_.context.now;
  state_.metrics.lag.Observe(now > tick_due_ ? (now - tick_due_).seconds() : 0);
  tick_due_ = now + tick_every_;
  options_.ops->LoopTicked(options_.index, now);
  if (options_.on_tick) {
    options_.on_tick(options_.index);
  }
  if (options_.term) {
    state_.context.term = options_.term();
  }
  if (failover_ != nullptr && failover_->Refresh()) {
    AnnounceRoleChange();
    warmth_.Tend();
  }
  if (failover_ != nullptr && !failover_->former_peers().empty()) {
    WatchFormerPeers(failover_->former_peers());
  }
  if (detours_ != nullptr && !detours_->former_peers().empty()) {
    WatchFormerPeers(detours_->former_peers());
  }
  if (state_.health.changed()) {
    ReportBreakers();
  }

  // What the last requests have left to report must not wait for the end of a rest.
  const bool is_idle = now - called_at_ >= kRestAfter && !HasWork();
  if (++tick_count_ % (Duration::Seconds(1).millis() / tick_every_.millis()) == 0 || is_idle) {
    TendEachSecond();
  }
  ticked_at_ = state_.context.now;
  if (is_idle && !HasWork()) {
    Rest();
  }
}

bool Worker::HasWork() const {
  // The handover of a lease waits for a tick of every loop.
  if (state_.context.gate != nullptr) {
    return true;
  }
  if (state_.draining || providers_recover_ || in_flight() > 0 || !state_.turns.idle()) {
    return true;
  }
  if (failover_ != nullptr && (!failover_->serving().here || !failover_->former_peers().empty())) {
    return true;
  }
  if (detours_ != nullptr && !detours_->former_peers().empty()) {
    return true;
  }
  return pool_.idle_count() < pool_.connection_count() || std::ranges::any_of(connections_, &ClientConnection::busy);
}

void Worker::Rest() {
  tick_.StartAt(pool_.NextExpiry());
  options_.ops->LoopRests(options_.index);
  resting_.store(true, std::memory_order_relaxed);
  state_.on_next_refresh = [this] { EndRest(); };
  if (options_.on_rest) {
    options_.on_rest(/*resting=*/true);
  }
}

// It runs before the callback does anything else, and catches up on what the ticks would have kept current.
void Worker::EndRest() {
  resting_.store(false, std::memory_order_relaxed);
  options_.ops->LoopTicked(options_.index, state_.context.now);
  tick_due_ = state_.context.now + tick_every_;
  tick_.StartRepeating(tick_every_);

  if (options_.term) {
    state_.context.term = options_.term();
  }
  if (failover_ != nullptr) {
    (void)failover_->Refresh();  // No request waits for a change.
  }
  if (options_.on_rest) {
    options_.on_rest(/*resting=*/false);
  }
}

void Worker::TendEachSecond() {
  const bool was_cordoned = std::exchange(cordoned_, options_.ops->cordoned());
  if (ports_closed_.load() || (cordoned_ && !was_cordoned)) {
    EndSessions();
  }
  pool_.Sweep();
  warmth_.Tend();
  if (state_.context.snapshot != nullptr && state_.context.snapshot->catalog != nullptr) {
    ReportProviders(*state_.context.snapshot->catalog);
    ReportTrouble(*state_.context.snapshot->catalog);
  }
}

void Worker::WatchFormerPeers(loop::FormerPeers& peers) {
  loop::FormerPeers::Requests requests;
  requests.any_awaits = [this](uint64_t peer) {
    if (detours_ != nullptr && detours_->WatchesAlways(peer)) {
      return true;
    }
    return std::any_of(connections_.begin(), connections_.end(), [&](const auto& c) { return c->Awaits(peer); });
  };
  requests.frozen = [this](uint64_t peer) {
    if (detours_ != nullptr) {
      detours_->detours().AvoidFrozen(peer, state_.context.now);
    }
    for (size_t i = connections_.size(); i-- > 0;) {
      if (i < connections_.size()) {
        connections_[i]->PeerFrozen(peer);
      }
    }
  };
  peers.Tick(state_.loop, state_.context.now, requests);
}

void Worker::RecallFailures(const model::Catalog& catalog) {
  if (!options_.failed_before) {
    return;
  }
  for (const model::Provider& provider : catalog.providers) {
    if (options_.failed_before(provider, "")) {
      state_.health.FailedBefore({provider});
    }
  }
  for (const model::Model& m : catalog.models) {
    if (m.provider_index < catalog.providers.size() &&
        options_.failed_before(catalog.providers[m.provider_index], m.id)) {
      state_.health.FailedBefore({catalog.providers[m.provider_index], m.slot});
    }
  }
}

void Worker::Hear(health::Hint hint) {
  (void)mailbox_.Post([this, hint = std::move(hint)] {
    state_.Refresh();
    const model::Snapshot* const snapshot = state_.context.snapshot.get();
    if (snapshot == nullptr || snapshot->catalog == nullptr) {
      return;
    }
    const model::Catalog& catalog = *snapshot->catalog;
    const auto provider = catalog.provider_by_name.find(hint.provider);
    const auto model = catalog.model_by_qualified_name.find(hint.provider + "/" + hint.model);
    if (provider == catalog.provider_by_name.end() ||
        (!hint.model.empty() && model == catalog.model_by_qualified_name.end())) {
      return;
    }
    const health::Target target{catalog.providers[provider->second],
                                hint.model.empty() ? model::kNoSlot : catalog.models[model->second].slot};
    hint.failing ? state_.health.FailsElsewhere(target, state_.context.now) : state_.health.WorksElsewhere(target);
  });
}

void Worker::ReportBreakers() {
  const auto snapshot = state_.context.snapshot;
  for (const health::BreakerChange& change : state_.health.TakeChanges()) {
    if (snapshot != nullptr && snapshot->catalog != nullptr) {
      ReportBreaker(*snapshot->catalog, change);
    }
  }
}

void Worker::ReportBreaker(const model::Catalog& catalog, const health::BreakerChange& change) {
  const auto report = [&](const model::Provider& provider, std::string_view model) {
    if (change.failures > 0 && options_.on_failures) {
      options_.on_failures(provider, model, change.failures);
    } else if (change.failures == 0 && options_.on_breaker) {
      options_.on_breaker(provider, model, change.open);
    }
  };
  if (change.of_model) {
    for (const model::Model& m : catalog.models) {
      if (m.slot == change.slot && m.provider_index < catalog.providers.size()) {
        report(catalog.providers[m.provider_index], m.id);
      }
    }
    return;
  }
  for (const model::Provider& provider : catalog.providers) {
    if (provider.slot == change.slot) {
      report(provider, "");
    }
  }
}

// What happened in the last second.
void Worker::ReportTrouble(const model::Catalog& catalog) {
  for (const health::BreakerChange& failures : state_.health.TakeFailures()) {
    ReportBreaker(catalog, failures);
  }
  if (state_.health.credentials().troubled()) {
    for (const health::CredentialReport& report : state_.health.credentials().Take()) {
      for (const model::Provider& provider : catalog.providers) {
        for (const model::Credential& credential : provider.credentials) {
          if (credential.slot == report.slot && options_.on_credential) {
            options_.on_credential(provider, credential.id, report);
          }
        }
      }
    }
  }
  for (const auto& [address, rejected] : std::exchange(state_.refused, {})) {
    if (options_.on_refused) {
      options_.on_refused(address, rejected);
    }
  }
}

// A provider counts as open when it cannot be reached or none of its models works, and as half-open when some do not.
void Worker::ReportProviders(const model::Catalog& catalog) {
  const Instant now = state_.context.now;
  models_.assign(catalog.providers.size(), 0);
  failing_.assign(catalog.providers.size(), 0);
  providers_recover_ = false;
  for (const model::Model& m : catalog.models) {
    if (m.provider_index < catalog.providers.size() && !model::IsPlaceholder(m)) {
      const health::Target target{catalog.providers[m.provider_index], m.slot};
      ++models_[m.provider_index];
      failing_[m.provider_index] += state_.health.Breaker(target, now) == health::BreakerState::kClosed ? size_t{0} : 1;
    }
  }
  for (size_t p = 0; p < catalog.providers.size(); ++p) {
    const model::Provider& provider = catalog.providers[p];
    health::BreakerState breaker = state_.health.Breaker({provider}, now);
    if (breaker == health::BreakerState::kClosed && failing_[p] > 0) {
      breaker = failing_[p] == models_[p] ? health::BreakerState::kOpen : health::BreakerState::kHalfOpen;
    }
    loop::ProviderMetrics& metrics = state_.metrics.Provider(provider);
    int64_t resting = 0;
    for (size_t i = 0; i < std::min<size_t>(provider.credentials.size(), 32); ++i) {
      resting |= state_.health.CooldownEnd(provider.credentials[i].slot) <= now ? 0 : 1LL << i;
    }
    providers_recover_ = providers_recover_ || resting != 0 || breaker != health::BreakerState::kClosed;
    metrics.resting.Set(resting);
    metrics.circuit_state.Set(breaker == health::BreakerState::kClosed     ? 0
                              : breaker == health::BreakerState::kHalfOpen ? 1
                                                                           : 2);
  }
}

}  // namespace aurora::server
