#include "controlplane/cluster/traffic_driver/reach.h"

#include <algorithm>
#include <utility>

#include "aurora/v1/local.pb.h"
#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/members/peers.h"

namespace aurora::cluster {
namespace {

constexpr Duration kReachCallTimeout = Duration::Seconds(60);
constexpr Duration kReachBatchDelay = Duration::Millis(5);
constexpr Duration kReachReconnectDelay = Duration::Millis(100);
// Whatever the reports say, a node gives the lease away no more often. Requests wait for longer than this.
constexpr Duration kLeaseMovePause = Duration::Seconds(10);
// A call must fit into the buffer of the socket. Further peers follow in the next one.
constexpr size_t kReachCallBytes = 32 * 1024;

std::optional<std::vector<traffic::ProviderFacts>> ProvidersOf(const std::string& encoded) {
  v1::ReachReport report;
  if (encoded.empty() || !report.ParseFromString(encoded)) {
    return std::nullopt;
  }

  std::vector<traffic::ProviderFacts> providers;
  for (const v1::ReachReport::Provider& provider : report.providers()) {
    providers.push_back(
        {.reached = provider.reached(), .loopback = provider.loopback(), .doubted = provider.doubt() != 0});
  }
  return providers;
}

}  // namespace

ReachLink::ReachLink(Deps deps)
    : deps_(std::move(deps)),
      client_(deps_.loop, {deps_.self.config.storage.runtime_dir, channel::Service::kDataPlane, kReachCallTimeout}),
      timer_(deps_.loop, [this] { Run(); }) {}

void ReachLink::Review() {
  if (!deps_.self.IsWitness() && !timer_.active()) {
    timer_.Start(kReachBatchDelay);
  }
}

void ReachLink::SetLag(v1::PolicyLag lag) {
  lag_ = lag;
  Review();
}

void ReachLink::Run() {
  if (deps_.role.leaving()) {
    return;
  }
  const traffic::Decision decision = deps_.decide(Scope::kPeers);
  if (!decision.responsive) {
    client_.Cancel(call_);
    OnResult(Unavailable("the data plane does not run"));
    return;
  }
  Call(decision);
  MoveLease();
}

std::map<std::string, v1::ReachPeer> ReachLink::Peers(const traffic::Decision& decision) const {
  const roster::ClusterView view = deps_.roster.View(uv::Loop::Now());
  std::map<std::string, v1::ReachPeer> peers;
  const auto add = [&](const roster::NodeView& node) {
    const streams::PeerState* const link = node.self ? nullptr : deps_.links.Find(node.uid);
    if (link == nullptr || !link->up || link->heartbeat == nullptr || node.status == roster::Status::kFailed) {
      return;
    }
    v1::ReachPeer& peer = peers[node.node_id];
    peer.set_node_id(node.node_id);
    peer.set_region(node.region);
    peer.set_address(link->hello->peer_addr());
    peer.set_can_lead(std::ranges::count(decision.may_lead, node.uid) > 0);
    peer.set_report(link->heartbeat->reach());
    peer.set_has_problem(!link->heartbeat->problem().empty());
    peer.set_leaf(IsLeafPeer(*link));
    peer.set_suspect(node.status == roster::Status::kSuspect);
  };

  std::ranges::for_each(view.nodes, add);
  std::ranges::for_each(view.leaves, add, &roster::LeafView::node);
  return peers;
}

// One call is always open, so that the data plane can report a change at once.
void ReachLink::Call(const traffic::Decision& decision) {
  const std::map<std::string, v1::ReachPeer> peers = Peers(decision);
  const bool some_left = std::erase_if(sent_, [&peers](const auto& sent) { return !peers.contains(sent.first); }) > 0;

  v1::ReachCall call;
  size_t bytes = 0;
  for (const auto& [node_id, peer] : peers) {
    call.add_node_ids(node_id);
    if (std::string encoded = peer.SerializeAsString(); bytes < kReachCallBytes && encoded != sent_[node_id]) {
      bytes += encoded.size();
      sent_[node_id] = std::move(encoded);
      *call.add_changed() = peer;
    }
  }
  const bool has_news = !call.changed().empty() || some_left || lag_ != sent_lag_;
  if (client_.waiting() > 0 && !has_news) {
    return;
  }
  sent_lag_ = lag_;
  call.set_lag(lag_);
  call.set_known_version(bytes < kReachCallBytes ? state_.version() : 0);

  v1::DataPlaneCall request;
  request.set_exchange_reach(call.SerializeAsString());
  client_.Cancel(call_);
  call_ = client_.Call(request.SerializeAsString(), std::bind_front(&ReachLink::OnResult, this));
}

void ReachLink::OnResult(const channel::Result& result) {
  if (absl::IsDeadlineExceeded(result.status())) {  // Nothing has changed for that long.
    Review();
    return;
  }
  if (v1::ReachState state; result.ok() && state.ParseFromString(*result)) {
    Announce(std::move(state));
    Review();
    return;
  }

  sent_.clear();
  Announce({});
  timer_.Start(kReachReconnectDelay);
}

void ReachLink::Announce(v1::ReachState state) {
  if (state.version() != state_.version() && !deps_.role.leaving()) {
    state_ = std::move(state);
    providers_ = ProvidersOf(state_.report());
    deps_.announce();
  }
}

std::string ReachLink::HandOverReason() const {
  if (lag_ == v1::POLICY_LAG_OVERDUE) {
    return ", because the policy of this node lags";
  }
  if (state_.faults().empty()) {
    return ", because a hub cannot connect to cluster.peer_listen of this node";
  }
  return ", which reaches a provider in use that this node cannot reach";
}

void ReachLink::MoveLease() {
  if (state_.successors().empty() || uv::Loop::Now() < next_move_) {
    return;
  }
  for (const std::string& node_id : state_.successors()) {
    if (deps_.stand_in.HandOver(node_id) || (deps_.failover.View().active && deps_.failover.Transfer(node_id).ok())) {
      next_move_ = uv::Loop::Now() + kLeaseMovePause;
      deps_.events.Tell(/*warning=*/true, "failover_command", "handing over to " + node_id + HandOverReason());
      return;
    }
  }
}

}  // namespace aurora::cluster
