// Worker: one thread with one loop, one listener, and everything that serves the connections accepted there. Thread:
// construction and Listen before Start; afterwards the methods below on any thread, the rest on the loop. Loops share
// only immutable snapshots (docs/internals/adr/0003-one-owner-thread.md).
// In a cluster there is a second listener for other nodes. Requests from it are marked as forwarded.
// A loop without work rests: it does not tick until its next callback (docs/internals/idle.md).
// Always: applied_seq() names a policy that this loop enforces: its snapshot is in use, and every running request was
// checked against it.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "dataplane/guardrails/engine/source.h"
#include "dataplane/limits/admission/charges.h"
#include "dataplane/objects/driver/ledger_client.h"
#include "dataplane/routing/health/hint.h"
#include "dataplane/server/downstream/client_connection.h"
#include "dataplane/server/downstream/handlers.h"
#include "dataplane/server/downstream/listener.h"
#include "dataplane/server/downstream/running_report.h"
#include "dataplane/server/loop/detours.h"
#include "dataplane/server/loop/failover.h"
#include "dataplane/server/loop/state.h"
#include "dataplane/server/upstream/peer_warmth.h"
#include "dataplane/server/upstream/pool.h"
#include "dataplane/server/upstream/prober.h"
#include "dataplane/translate/response_store/keep_step.h"
#include "shared/tls/context.h"
#include "shared/uv/mailbox.h"

namespace aurora::policy {
class JwtReader;
}

namespace aurora::server {

class Worker final : private uv::ListenerObserver, private ClientOwner {
 public:
  static constexpr Duration kTick = Duration::Millis(20);
  // Without a cluster nobody waits for a tick, and each one costs as much as an event of a stream.
  static constexpr Duration kStandaloneTick = Duration::Millis(200);

  struct Options {
    size_t index = 0;
    uint64_t seed = 1;
    loop::ServerOptions server;
    std::shared_ptr<loop::LoopMetrics> metrics;
    probes::Ops* ops = nullptr;
    loop::UsageSink usage;
    // Called on the loop between callbacks, every kTick unless the loop rests, for the role page's close_seq.
    std::function<void(size_t index)> on_tick;
    // Called on the loop when it begins to rest, and at the start of the callback that ends the rest. May be empty.
    std::function<void(bool resting)> on_rest;
    // The leader's term for new requests, read every kTick and after a rest. May be empty.
    std::function<uint64_t()> term;
    // Called on the loop when it enforces a newer policy. May be empty.
    std::function<void()> on_applied;
    // Called on the loop when a circuit breaker opens because of failures, and when it closes again. `model` "": it is
    // the one for the provider's connections. May be empty.
    std::function<void(const model::Provider& provider, std::string_view model, bool open)> on_breaker;
    // Called on the loop each second with what happened meanwhile; each may be empty.
    // Further failures of a breaker that on_breaker told to be open:
    std::function<void(const model::Provider& provider, std::string_view model, uint64_t failures)> on_failures;
    // What the provider said of a credential:
    std::function<void(const model::Provider& provider, std::string_view credential,
                       const health::CredentialReport& report)>
        on_credential;
    // Requests without a valid API key, by the client's address:
    std::function<void(std::string_view address, const loop::RejectedRequests& rejected)> on_refused;
    // Whether the provider, or one of its models, failed when an earlier run ended. Asked once, for the first catalog.
    // May be empty.
    std::function<bool(const model::Provider& provider, std::string_view model)> failed_before;
    // Set in active_passive mode: this node may serve only with a lease, and other requests go to the active node.
    std::optional<loop::FailoverOptions> failover;
    bool every_node_serves = false;  // no lease decides; `failover` is used only while this node has not caught up
    // It lives longer than the worker. Null: no request leaves this node because of its provider.
    detours::Observer* detour_observer = nullptr;
    // Where limits are counted; null: nowhere. Both live longer than the worker.
    quota::Words* words = nullptr;
    charges::Keeper* keeper = nullptr;
    // It lives longer than the worker. Null: usage is dated by this node's clock.
    const model::UsageClock* usage_clock = nullptr;
    capacity::Scheduler* capacity = nullptr;  // of all loops; lives longer than the worker. Null: nothing is paced
    cache::Answers* cache = nullptr;  // of all loops; lives longer than the worker. Null: none
    restored::Memory* restored = nullptr;  // likewise
    const telemetry::Recorder* recorder = nullptr;  // of this loop; lives longer than the worker. Null: none
    policy::JwtReader* jwt = nullptr;  // of this loop; lives longer than the worker. Null: clients send API keys only
    Duration park;  // charges::Charges::Options
    // Where translated answers of /v1/responses are kept; null: nowhere. It lives longer than the worker.
    responses::Store* responses = nullptr;
    bool clustered = false;      // other nodes may have such responses
    std::string runtime_dir;     // "": the owners of stored objects are not recorded
    objects::JobServices jobs;   // It is required with runtime_dir.
    model::TextKeeper texts;  // for workflows that keep the texts of their requests
    Handlers::Options handlers;
    // used by this loop only; null: other nodes are dialled without TLS
    std::shared_ptr<tls::ClientContext> peer_trust;
  };

  explicit Worker(Options options);
  ~Worker() override;

  absl::Status Listen(Fd fd);
  absl::Status ListenForPeers(Fd fd);
  void Start();

  void Publish(std::shared_ptr<const model::Snapshot> snapshot);
  // Requires Options::detour_observer.
  void PublishDetours(std::shared_ptr<const detours::Table> table);
  void SetCertificate(std::shared_ptr<tls::ServerContext> context);
  void SetPeerTls(std::shared_ptr<tls::ServerContext> server, std::shared_ptr<tls::ClientContext> client);
  // Answers say Connection: close from now on, so that clients keep no connection that would be closed under them.
  void RetireConnections();
  // The same, and the ports are closed. A client's connection is closed once it has been idle for `idle`: closing it
  // at once would lose a request that is on its way, and no balancer repeats a POST.
  void StopAccepting(Duration idle);
  // Cuts running requests and ends the thread. Returns when it has ended.
  void Stop();
  // Call this when something has changed that the loop reads in its ticks. A loop that rests then ticks once.
  void TickIfResting();
  // What another loop or another node says about a provider.
  void Hear(health::Hint hint);
  // Runs `task` on the loop. For tests and reports.
  void Post(uv::Mailbox::Task task);
  // Runs `task` on the loop, unless that is overloaded or has stopped. Requires Options::runtime_dir.
  // It follows all snapshots that were published before.
  void WithLedger(std::function<void(objects::LedgerClient&)> task) {
    (void)mailbox_.Post([this, task = std::move(task)] {
      state_.Refresh();
      task(*ledger_);
    });
  }
  // Adds what runs on this loop.
  void AddTo(std::shared_ptr<RunningReport> report);

  uint64_t applied_seq() const { return applied_seq_.load(std::memory_order_acquire); }
  uint64_t applied_epoch() const { return applied_epoch_.load(std::memory_order_acquire); }
  int64_t in_flight() const { return options_.metrics->InFlight(); }
  bool resting() const { return resting_.load(std::memory_order_relaxed); }
  // After StopAccepting: no port and no connection is open any more.
  bool drained() const { return ports_closed_.load() && options_.metrics->connections.value() == 0; }
  uint64_t cut_count() const { return cut_count_; }
  // Call this on the loop's thread only.
  loop::LoopState& state() { return state_; }
  upstream::UpstreamPool& pool() { return pool_; }
  upstream::Prober& prober() { return prober_; }
  Handlers& handlers() { return handlers_; }
  size_t connection_count() const { return connections_.size(); }
  // Bytes for slow clients that the kernel has not accepted.
  size_t client_queued_bytes() const;

 private:
  // Accepts connections on the port for other nodes.
  struct PeerPort final : uv::ListenerObserver {
    explicit PeerPort(Worker& w) : worker(w) {}
    void OnAccept(std::unique_ptr<uv::TcpStream> stream) override {
      const IpAddress remote = AddressOfSocket(stream->peer());
      worker.Accept(std::move(stream), remote, worker.peer_certificate_, true);
    }
    Worker& worker;
  };

  void OnAccept(std::unique_ptr<uv::TcpStream> stream) override {
    const IpAddress remote = AddressOfSocket(stream->peer());
    Accept(std::move(stream), remote, certificate_, /*from_peer=*/false);
  }
  void Accept(std::unique_ptr<uv::TcpStream> stream, const IpAddress& remote,
              const std::shared_ptr<tls::ServerContext>& certificate, bool from_peer);
  void Gone(ClientConnection& connection) override;
  std::unique_ptr<exchange::Handler> MakeHandler(const routes::RouteInfo& route, const RequestSource& source,
                                                 std::function<void()> wake) override {
    return handlers_.Make(route, source, std::move(wake));
  }
  void Tick();
  void TendEachSecond();
  bool HasWork() const;
  void Rest();
  void EndRest();
  void Adopt(std::shared_ptr<const model::Snapshot> snapshot);
  void ClosePorts(Duration idle, int tries);
  void Shut();
  void EndSessions();
  void ReportProviders(const model::Catalog& catalog);
  void ReportBreakers();
  void ReportBreaker(const model::Catalog& catalog, const health::BreakerChange& change);
  void ReportTrouble(const model::Catalog& catalog);
  void AnnounceRoleChange();
  void WatchFormerPeers(loop::FormerPeers& peers);
  void RecallFailures(const model::Catalog& catalog);

  const Options options_;
  uv::Loop loop_;
  loop::LoopState state_;
  upstream::UpstreamPool pool_;
  std::unique_ptr<charges::Charges> charges_;  // null: limits are not counted
  std::unique_ptr<objects::LedgerClient> ledger_;
  guard::Source guards_{options_.texts};
  std::unique_ptr<responses::Source> responses_;  // null: no answers are kept
  std::unique_ptr<loop::LoopFailover> failover_;
  std::unique_ptr<loop::LoopDetours> detours_;
  upstream::Prober prober_{state_};
  Handlers handlers_{state_, options_.handlers, [this](auto stream, const IpAddress& client) {
                       Accept(std::move(stream), client, nullptr, /*from_peer=*/false);
                     }};
  upstream::PeerWarmth warmth_;
  PeerPort peer_port_;
  uv::Mailbox mailbox_;
  uv::Mailbox verdicts_;  // of a leaf's hub and of the pacer; so many that they could fill mailbox_
  uv::Timer tick_;
  bool cordoned_ = false;  // as of the last tick
  Instant tick_due_ = Instant::Never();
  const Duration tick_every_ = options_.clustered || options_.failover.has_value() ? kTick : kStandaloneTick;
  int64_t tick_count_ = 0;
  Instant ticked_at_;
  Instant called_at_;               // the latest callback other than a tick
  bool providers_recover_ = false;  // At the last ReportProviders, a breaker was not closed or a cooldown was running.
  std::atomic<bool> resting_{false};
  bool recalled_ = false;  // RecallFailures was called
  std::unique_ptr<uv::TcpListener> listener_;
  std::unique_ptr<uv::TcpListener> peer_listener_;
  std::vector<size_t> models_;   // of each provider; kept for ReportProviders, so that it allocates nothing
  std::vector<size_t> failing_;  // of them
  std::shared_ptr<tls::ServerContext> certificate_;
  std::shared_ptr<tls::ServerContext> peer_certificate_;
  std::vector<std::unique_ptr<ClientConnection>> connections_;
  std::atomic<uint64_t> applied_epoch_{
      0};  // stored before the seq, so that a pair read during a change is too low, never too high
  std::atomic<uint64_t> applied_seq_{0};
  std::atomic<uint64_t> cut_count_{0};
  std::atomic<bool> ports_closed_{false};
  std::thread thread_;
};

}  // namespace aurora::server
