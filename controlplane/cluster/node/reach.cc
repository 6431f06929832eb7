#include "controlplane/cluster/node/reach.h"

#include <algorithm>
#include <set>
#include <utility>

#include "aurora/v1/local.pb.h"
#include "shared/rolepage/boottime.h"
#include "shared/rolepage/control_page.h"

namespace aurora::cluster {
namespace {

constexpr Duration kReachCallTimeout = Duration::Seconds(60);
constexpr Duration kReachBatchDelay = Duration::Millis(5);
constexpr Duration kReachReconnectDelay = Duration::Millis(100);
// Whatever the reports say, a node gives the lease away no more often. Requests wait for longer than this.
constexpr Duration kLeaseMovePause = Duration::Seconds(10);
constexpr uint64_t kReachFrozenNs = 3'000'000'000;
// A call must fit into the buffer of the socket. Further peers follow in the next one.
constexpr size_t kReachCallBytes = 32 * 1024;
constexpr size_t kProviderFindingsShown = 16;

void AppendFindings(const std::set<std::string>& findings, google::protobuf::RepeatedPtrField<std::string>& out) {
  size_t shown = 0;
  for (const std::string& finding : findings) {
    if (shown == kProviderFindingsShown) {
      out.Add("and " + std::to_string(findings.size() - shown) + " more; see the metrics aurora_node_provider_*");
      return;
    }
    *out.Add() = finding;
    ++shown;
  }
}

}  // namespace

ReachLink::ReachLink(NodeContext& node, const HubRole& role, StandInDriver& stand_in)
    : node_(node),
      role_(role),
      stand_in_(stand_in),
      client_(*node.deps.loop,
              {node.deps.config->storage.runtime_dir, channel::Service::kDataPlane, kReachCallTimeout}),
      timer_(*node.deps.loop, [this] { Run(); }) {}

void ReachLink::Review() {
  const bool has_data_plane = node_.deps.page != nullptr && node_.settings.role != config::ClusterRole::kWitness;
  if (has_data_plane && node_.Leads() && !timer_.active()) {
    timer_.Start(kReachBatchDelay);
  }
}

bool ReachLink::DataPlaneRuns() const {
  const std::optional<rolepage::DataState> data = node_.deps.page->Data();
  return data.has_value() && data->tick_ns + kReachFrozenNs > rolepage::BoottimeNs();
}

void ReachLink::Run() {
  if (node_.leaving) {
    return;
  }
  if (!DataPlaneRuns()) {
    client_.Cancel(call_);
    OnResult(Unavailable("the data plane does not run"));
    return;
  }
  Call();
  MoveLease();
}

std::map<std::string, v1::ReachPeer> ReachLink::Peers() const {
  const roster::ClusterView view = node_.roster->View(uv::Loop::Now());
  const election::Config voters = node_.failover->View().config;
  std::map<std::string, v1::ReachPeer> peers;
  const auto add = [&](const roster::NodeView& node) {
    const streams::PeerState* const link = node.self ? nullptr : node_.links->Find(node.uid);
    if (link == nullptr || !link->up || link->heartbeat == nullptr || node.status == roster::Status::kFailed) {
      return;
    }
    v1::ReachPeer& peer = peers[node.node_id];
    peer.set_node_id(node.node_id);
    peer.set_region(node.region);
    peer.set_address(link->hello->peer_addr());
    // The only voter passes its vote on together with the lease.
    const bool needs_vote = !stand_in_.serves() && voters.VoterCount() > 1;
    const bool may_follow = needs_vote ? voters.Votes(node.uid) : !role_.leaf() && !IsLeafPeer(*link);
    peer.set_can_lead(may_follow && !node.drained);
    peer.set_report(link->heartbeat->reach());
    peer.set_has_problem(!link->heartbeat->problem().empty());
  };

  std::ranges::for_each(view.nodes, add);
  std::ranges::for_each(view.leaves, add, &roster::LeafView::node);
  return peers;
}

// One call is always open, so that the data plane can report a change at once.
void ReachLink::Call() {
  const std::map<std::string, v1::ReachPeer> peers = Peers();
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
  if (client_.waiting() > 0 && call.changed().empty() && !some_left) {
    return;
  }
  call.set_known_version(bytes < kReachCallBytes ? node_.reach.version() : 0);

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
  const bool older_version = absl::IsInternal(result.status());
  if (!older_version) {
    timer_.Start(kReachReconnectDelay);
  }
}

void ReachLink::Announce(v1::ReachState state) {
  if (state.version() != node_.reach.version() && !node_.leaving) {
    node_.reach = std::move(state);
    node_.links->Broadcast(role_.ToFrame());
  }
}

void ReachLink::MoveLease() {
  if (node_.reach.successors().empty() || uv::Loop::Now() < next_move_) {
    return;
  }
  for (const std::string& node_id : node_.reach.successors()) {
    if (stand_in_.HandOver(node_id) || (node_.failover->View().active && node_.failover->Transfer(node_id).ok())) {
      next_move_ = uv::Loop::Now() + kLeaseMovePause;
      node_.Tell(/*warning=*/true, "failover_command",
                 "handing over to " + node_id + ", which reaches a provider in use that this node cannot reach");
      return;
    }
  }
}

void AddProviderFindings(const NodeContext& node, const HubRole& role, v1::GetClusterStatusResponse& status) {
  std::set<std::string> faults;
  std::set<std::string> warnings;
  const auto add = [&](const auto& more_faults, const auto& more_warnings) {
    faults.insert(more_faults.begin(), more_faults.end());
    warnings.insert(more_warnings.begin(), more_warnings.end());
  };

  add(node.reach.faults(), node.reach.warnings());
  if (std::string own = node.deps.warning(); !own.empty()) {
    warnings.insert(std::move(own));
  }
  for (const streams::PeerState* const peer : node.links->Peers()) {
    if (peer->up && peer->heartbeat != nullptr) {
      add(peer->heartbeat->provider_faults(), peer->heartbeat->provider_warnings());
    }
  }
  for (const auto& [node_id, entry] : role.directory().entries()) {
    if (entry.state == hubs::Directory::State::kAttached) {
      add(entry.leaf.provider_faults, entry.leaf.provider_warnings);
    }
  }

  AppendFindings(faults, *status.mutable_reasons());
  AppendFindings(warnings, *status.mutable_warnings());
}

}  // namespace aurora::cluster
