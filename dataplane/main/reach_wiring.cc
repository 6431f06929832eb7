#include "dataplane/main/reach_wiring.h"

#include <algorithm>
#include <utility>

#include "dataplane/main/failover_wiring.h"
#include "dataplane/main/policy_services.h"
#include "dataplane/routing/reach_driver/codec.h"
#include "dataplane/routing/reach_driver/inventory.h"
#include "shared/crypto/random.h"
#include "shared/log/log.h"
#include "shared/rolepage/boottime.h"

namespace aurora::server {
namespace {

constexpr Duration kPeersKnownWithin = Duration::Seconds(1);
// A control plane that has restarted names no peer until it has connected to them again.
constexpr Duration kPeersOutlastStreams = Duration::Seconds(10);
// A control plane that hangs still holds its lock. So its call gets a response after this time, even without news, and
// it has as long to make the next one.
constexpr Duration kPulse = Duration::Seconds(1);

bool HasFaultOf(const std::vector<reach::Finding>& findings, const std::string& provider) {
  return std::ranges::any_of(findings, [&](const auto& one) { return one.degrades && one.provider == provider; });
}

}  // namespace

class ReachWiring::LoopObserver final : public detours::Observer {
 public:
  LoopObserver(ReachWiring& wiring, size_t loop) : wiring_(wiring), loop_(loop) {}

  void Suspect(std::string_view provider) override {
    const std::lock_guard lock(wiring_.mutex_);
    wiring_.inbox_.suspected.emplace(provider, loop_);
  }
  void Used(std::string_view provider) override {
    const std::lock_guard lock(wiring_.mutex_);
    wiring_.inbox_.used.emplace(provider);
  }
  void Forwarded() override { wiring_.metrics_->CountForwarded(); }
  void CannotConnect(std::string_view node_id) override {
    const std::lock_guard lock(wiring_.mutex_);
    wiring_.inbox_.closed_peers.emplace(node_id);
  }

 private:
  ReachWiring& wiring_;
  const size_t loop_;
};

ReachWiring::ReachWiring(const Deps& deps, uv::Loop& loop, ControlCalls& calls, metrics::Registry& registry)
    : deps_(deps),
      enabled_(deps.config.cluster.enabled),
      monitor_(reach::SettingsOf(deps.config), Rng(crypto::RandomU64())),
      state_(reach::EncodeState({})),
      known_peers_(loop, deps.config.storage.state_dir) {
  if (enabled_) {
    calls.Add(DataPlaneCall::kExchangeReach, std::bind_front(&ReachWiring::OnCall, this));
    registry.Add(metrics_);
  }
}

void ReachWiring::Wire(Worker::Options& worker) {
  if (enabled_) {
    worker.detour_observer = observers_.emplace_back(std::make_unique<LoopObserver>(*this, worker.index)).get();
  }
}

bool ReachWiring::AwaitsPeers() const {
  const bool informed = heard_of_peers_ && catalog_ != nullptr;
  return enabled_ && !informed && uv::Loop::Now() - started_ < kPeersKnownWithin && deps_.page.ControlPlaneAlive();
}

void ReachWiring::OnCall(const DataPlaneCall& call, const channel::Reply& reply) {
  v1::ReachCall news;
  if (!news.ParseFromString(call.exchange_reach())) {
    reply(InvalidArgument("the call cannot be read"));
    return;
  }

  for (const v1::ReachPeer& peer : news.changed()) {
    monitor_.SetPeer(peer.node_id(), reach::DecodePeer(peer, deps_.config.cluster.region));
  }
  if (news.node_ids().empty()) {
    alone_since_ = std::min(alone_since_, uv::Loop::Now());
  } else {
    alone_since_ = Instant::Never();
    monitor_.KeepPeers({news.node_ids().begin(), news.node_ids().end()});
    known_peers_.Update(news);
  }
  heard_of_peers_ = true;
  monitor_.SetLag(reach::DecodeLag(news));

  // The control plane has cancelled its previous call.
  waiting_call_ = reply;
  exchanged_at_ = uv::Loop::Now();
  WatchControlPlane(exchanged_at_);
  Step();
  if (news.known_version() != state_.version()) {
    Respond();
  }
}

void ReachWiring::Respond() {
  if (waiting_call_) {
    exchanged_at_ = uv::Loop::Now();
    std::exchange(waiting_call_, nullptr)(state_.SerializeAsString());
  }
}

void ReachWiring::WatchControlPlane(Instant now) {
  if (now - exchanged_at_ >= kPulse) {
    Respond();
  }
  const bool runs = deps_.page.ControlPlaneAlive() && now - exchanged_at_ < kPulse;
  monitor_.SetControlPlane(runs, deps_.page.OthersServe(rolepage::BoottimeNs()));

  // Only a control plane that keeps running can tell that the peers are gone.
  if (!runs) {
    alone_since_ = Instant::Never();
  }
  if (alone_since_ != Instant::Never() && now - alone_since_ >= kPeersOutlastStreams) {
    monitor_.KeepPeers({});
    known_peers_.Clear();
  }
}

void ReachWiring::RecallPeers() {
  heard_of_peers_ = true;
  const v1::ReachCall stored = known_peers_.Load();
  for (const v1::ReachPeer& peer : stored.changed()) {
    monitor_.SetPeer(peer.node_id(), reach::DecodePeer(peer, deps_.config.cluster.region));
  }
}

void ReachWiring::FollowPolicy(const PolicyWiring& policy) {
  std::shared_ptr<const model::Catalog> catalog = deps_.snapshots.Catalog();
  if (catalog == nullptr) {
    return;
  }
  if (reach::Names unusable = policy.UnusableProviders(); catalog != catalog_ || unusable != inventory_.unusable) {
    catalog_ = std::move(catalog);
    inventory_ = reach::InventoryOf(*catalog_, ServicesOf(*catalog_));
    inventory_.unusable = std::move(unusable);
    monitor_.SetInventory(inventory_);
  }

  const auto known = std::exchange(token_errors_, policy.ProvidersWithoutToken(*catalog_));
  for (const auto& [provider, error] : token_errors_) {
    if (!known.contains(provider) && inventory_.defined.contains(provider)) {
      const reach::Probe probe{provider, inventory_.defined[provider].identity};
      monitor_.OnResult(probe, {reach::Cause::kToken, error}, uv::Loop::Now());
    }
  }
}

void ReachWiring::Tick(const PolicyWiring& policy) {
  if (!enabled_) {
    return;
  }

  const Instant now = uv::Loop::Now();
  const bool ready = catalog_ != nullptr && deps_.ops.Answer("/readyz", now).status == 200;
  monitor_.SetReady(ready);
  // The stored reports are old, so they come after the point at which they could keep this node from becoming ready.
  if (ready && !heard_of_peers_ && !deps_.page.ControlPlaneAlive()) {
    RecallPeers();
  }
  known_peers_.Tick(now);

  monitor_.SetActive(NeedsLease(deps_.config.cluster) && deps_.page.GateOpen(rolepage::BoottimeNs()));
  WatchControlPlane(now);
  FollowPolicy(policy);
  Step();
}

void ReachWiring::Step() {
  if (catalog_ == nullptr) {
    return;
  }

  Inbox inbox;
  {
    const std::lock_guard lock(mutex_);
    std::swap(inbox, inbox_);
  }
  const Instant now = uv::Loop::Now();
  for (const std::string& provider : inbox.used) {
    monitor_.Used(provider, now);
  }
  for (const std::string& node_id : inbox.closed_peers) {
    monitor_.CannotConnect(node_id);
  }
  for (const auto& [address, result] : inbox.port_results) {
    monitor_.OnPortResult(address, result, now);
  }
  for (const auto& [provider, loop] : inbox.suspected) {
    if (ProbeSite& site = sites_[provider]; !site.failing) {
      site.loop = loop;
    }
    monitor_.Suspect(provider);
  }
  for (auto& [probe, result] : inbox.results) {
    sites_[probe.provider].failing = result.cause != reach::Cause::kNone;
    // A connection is of no use without an access token.
    const auto token_error = token_errors_.find(probe.provider);
    if (result.cause == reach::Cause::kNone && token_error != token_errors_.end()) {
      result = {reach::Cause::kToken, token_error->second};
    }
    monitor_.OnResult(probe, result, now);
  }

  reach::Outbox out = monitor_.Step(now);
  for (const reach::Probe& probe : out.probes) {
    StartProbe(probe);
  }
  for (const model::Provider& address : out.port_probes) {
    StartPortProbe(address);
  }
  if (out.conclusions.has_value()) {
    Publish(*std::move(out.conclusions));
  }
}

void ReachWiring::StartProbe(const reach::Probe& probe) {
  const auto done = [this, probe](reach::ProbeResult result) {
    const std::lock_guard lock(mutex_);
    inbox_.results.emplace_back(probe, std::move(result));
    StepSoon();
  };

  Worker& worker = *deps_.workers.all()[sites_[probe.provider].loop];
  const std::shared_ptr<const model::Provider> server(catalog_, FindServer(*catalog_, probe.provider));
  worker.Post([&worker, server, done] { worker.prober().Start(*server, done); });
}

void ReachWiring::StartPortProbe(const model::Provider& address) {
  const auto done = [this, address](reach::ProbeResult result) {
    const std::lock_guard lock(mutex_);
    inbox_.port_results.emplace_back(address, std::move(result));
    StepSoon();
  };

  Worker& worker = deps_.workers.first();
  worker.Post([&worker, address, done] { worker.prober().Start(address, done); });
}

// Any thread may call it. If the mailbox is full, the next tick makes the step.
void ReachWiring::StepSoon() {
  (void)deps_.mailbox.Post([this] { Step(); });
}

void ReachWiring::Publish(reach::Conclusions conclusions) {
  for (const auto& worker : deps_.workers.all()) {
    worker->PublishDetours(conclusions.table);
  }
  deps_.ops.SetProviderProblem(conclusions.startup_problem);
  deps_.ops.SetLagging(conclusions.leaves_balancer);

  const uint64_t previous = state_.version();
  state_ = reach::EncodeState(conclusions);
  if (state_.version() != previous) {
    Respond();
  }

  LogOffload(*conclusions.table);
  LogChanges(conclusions.findings);
  metrics_->SetFindings(conclusions.findings);
  findings_ = std::move(conclusions.findings);
}

void ReachWiring::LogOffload(const detours::Table& table) {
  const bool offloads = table.outdated && table.paths.contains(detours::kCurrentPolicy);
  if (std::exchange(offloads_, offloads) == offloads) {
    return;
  }
  if (offloads) {
    log::Warn("the control plane is missing, so the policy may be outdated: forwarding requests to other nodes");
  } else {
    log::Info("no longer forwarding requests for lack of the control plane");
  }
}

void ReachWiring::LogChanges(const std::vector<reach::Finding>& findings) const {
  for (const reach::Finding& finding : findings) {
    if (finding.degrades && !HasFaultOf(findings_, finding.provider)) {
      log::Warn(finding.text, {{"event", "node_provider_fault"}});
      deps_.metering.writer().SaveEvent("warning", "node_provider_fault", finding.text);
    }
  }

  for (const reach::Finding& finding : findings_) {
    if (finding.degrades && !HasFaultOf(findings, finding.provider)) {
      const std::string text =
          "this node no longer has a fault of its own with " + monitor_.view().LabelOf(finding.provider);
      log::Info(text, {{"event", "node_provider_fault_ended"}});
      deps_.metering.writer().SaveEvent("info", "node_provider_fault_ended", text);
    }
  }
}

}  // namespace aurora::server
