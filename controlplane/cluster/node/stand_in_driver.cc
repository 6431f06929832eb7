#include "controlplane/cluster/node/stand_in_driver.h"

#include <algorithm>
#include <utility>

#include "shared/rolepage/boottime.h"
#include "shared/rolepage/control_page.h"

namespace aurora::cluster {
namespace {

// A hub sends its leaves a heartbeat every second.
constexpr Duration kHubReportLifetime = Duration::Millis(2500);

static_assert(static_cast<int>(standin::Stage::kCandidate) == v1::StandInOffer::STAGE_CANDIDATE);
static_assert(static_cast<int>(standin::Stage::kServing) == v1::StandInOffer::STAGE_SERVING);

Instant Boottime() {
  return Instant::FromMicros(static_cast<int64_t>(rolepage::BoottimeNs() / 1000));
}

// The settings of a node that only gossip has shown are unknown.
bool HasSentHello(const roster::NodeView& node) {
  return node.accepted && !node.version.empty();
}

}  // namespace

StandInDriver::StandInDriver(NodeContext& node, const HubRole& role)
    : node_(node), role_(role), tick_(*node.deps.loop, [this] { Review(); }) {
  if (node_.Exclusive()) {
    node_.deps.page->SetNearest({});  // The previous control plane may have named a stand-in.
  }
}

void StandInDriver::ReviewMembers() {
  if (!node_.settings.AllowsStandIn() || !node_.failover->begun()) {
    return;
  }
  if (!core_.has_value()) {
    core_.emplace(Boottime(), standin::Settings{node_.settings.node_id, node_.settings.priority});
    tick_.StartRepeating(standin::kTickInterval);
  }

  // A hub stores the members, so it can decide alone. A leaf keeps what its hubs last said.
  const roster::ClusterView view = node_.roster->View(uv::Loop::Now());
  const bool peers_allow = PeersAllow(view).value_or(!role_.leaf() || node_.stand_in.allowed);
  const std::string member = ForbiddingMember(view);
  node_.stand_in.allowed = peers_allow && member.empty();
  if (std::exchange(node_.stand_in.forbidden_by, member) != member) {
    node_.links->Broadcast(role_.ToFrame());
  }
}

std::string StandInDriver::ForbiddingMember(const roster::ClusterView& view) const {
  const election::Config voters = node_.failover->View().config;
  const auto forbids = [&](const roster::NodeView& node) {
    // A node that has left can return as the leader only if it still has a vote.
    const bool counts = node.status != roster::Status::kLeft || voters.Votes(node.uid);
    return HasSentHello(node) && counts && !node.allows_stand_in;
  };

  // A leaf remembers hubs that it no longer uses, whose settings may have changed since.
  if (const auto hub = std::ranges::find_if(view.nodes, forbids); hub != view.nodes.end() && !role_.leaf()) {
    return hub->node_id;
  }
  for (const streams::PeerState* const peer : node_.links->Peers()) {
    if (peer->up && !peer->hello->allows_stand_in()) {
      return peer->node_id;
    }
  }
  return "";
}

// Other hubs may know members that this node has never met. Returns nothing if no hub is connected.
std::optional<bool> StandInDriver::PeersAllow(const roster::ClusterView& view) const {
  std::optional<bool> allow;
  for (const streams::PeerState* const peer : node_.links->Peers()) {
    if (!peer->up || peer->heartbeat == nullptr || IsLeafPeer(*peer)) {
      continue;
    }
    const std::string& named = peer->heartbeat->forbids_stand_in();
    const auto member = std::ranges::find(view.nodes, named, &roster::NodeView::node_id);
    const bool is_known_here = !role_.leaf() && member != view.nodes.end() && HasSentHello(*member);
    allow = allow.value_or(true) && (named.empty() || is_known_here);
  }
  return allow;
}

StandInDriver::HubReport StandInDriver::ReadHubs() const {
  HubReport report;
  for (const streams::PeerState* const hub : node_.links->Peers()) {
    if (!hub->up || hub->heartbeat == nullptr || uv::Loop::Now() - hub->heartbeat_at > kHubReportLifetime) {
      continue;
    }
    if (const v1::LeaderAddress& named = hub->heartbeat->stand_in(); !named.node_id().empty()) {
      report.stand_in = {0, named.node_id(), named.peer_addr()};
    } else if (!hub->heartbeat->leader().node_id().empty()) {
      return {.has_leader = true, .stand_in = {}};
    }
  }
  return report;
}

standin::Facts StandInDriver::Facts() const {
  standin::Facts facts;
  facts.allowed = node_.stand_in.allowed;
  facts.can_serve = node_.failover->can_serve() && !stopping_;
  facts.leaf = role_.leaf();

  if (role_.leaf()) {
    const HubReport hubs = ReadHubs();
    const bool hub_serves = hubs.has_leader || !hubs.stand_in.node_id.empty();
    facts.leader = hub_serves ? standin::Leader::kActive : standin::Leader::kNone;
  } else if (const failover::FailoverView view = node_.failover->View(); !view.leader.empty()) {
    facts.leader = view.leader_active ? standin::Leader::kActive : standin::Leader::kElected;
    facts.term = view.term;
  }
  return facts;
}

void StandInDriver::Review() {
  if (!core_.has_value() || node_.leaving) {
    return;
  }
  standin::Outbox out;
  core_->Tick(Boottime(), Facts(), out);
  Carry(out);
  Announce(role_.leaf() && !serves() ? ReadHubs().stand_in : AddressOf(core_->chosen()));
  TellPage();
}

void StandInDriver::OnOffer(const streams::PeerState& from, const v1::StandInOffer& offer) {
  if (core_.has_value() && v1::StandInOffer::Stage_IsValid(offer.stage())) {
    const auto stage = static_cast<standin::Stage>(offer.stage());
    core_->OnOffer(Boottime(), from.node_id, {stage, offer.priority(), offer.successor()});
    Review();
  }
}

void StandInDriver::BeginStop() {
  stopping_ = true;
  Review();
}

bool StandInDriver::HandOver(const std::string& successor) {
  if (!core_.has_value() || !core_->serves()) {
    return false;
  }
  standin::Outbox out;
  core_->HandOver(Boottime(), successor, out);
  Carry(out);
  return true;
}

void StandInDriver::Carry(const standin::Outbox& out) {
  if (out.serve_until.has_value()) {
    node_.deps.page->SetStandInUntil(static_cast<uint64_t>(out.serve_until->micros()) * 1000);
  }
  if (!out.offer.has_value() || role_.leaf()) {
    return;
  }

  v1::ControlFrame frame;
  v1::StandInOffer& offer = *frame.mutable_stand_in_offer();
  offer.set_stage(static_cast<v1::StandInOffer::Stage>(out.offer->stage));
  offer.set_priority(out.offer->priority);
  offer.set_successor(out.offer->successor);
  for (const std::string& uid : node_.LinkedUids()) {
    if (const streams::PeerState* const peer = node_.links->Find(uid); peer != nullptr && !IsLeafPeer(*peer)) {
      node_.links->Send(uid, frame);
    }
  }
}

failover::LeaderAddress StandInDriver::AddressOf(const std::string& node_id) const {
  if (node_id == node_.settings.node_id) {
    return {0, node_id, node_.failover->peer_addr()};
  }
  for (const streams::PeerState* const peer : node_.links->Peers()) {
    if (peer->up && peer->node_id == node_id) {
      return {0, node_id, peer->hello->peer_addr()};
    }
  }
  return {};
}

// The guess is certain only if one other node can serve.
failover::LeaderAddress StandInDriver::LikelySuccessor() const {
  std::string node_id;
  for (const streams::PeerState* const peer : node_.links->Peers()) {
    const bool can_serve = peer->up && !IsLeafPeer(*peer) && peer->heartbeat != nullptr &&
                           peer->heartbeat->data_plane() == "up" && !peer->heartbeat->drained();
    if (can_serve && (node_id.empty() || peer->node_id < node_id)) {
      node_id = peer->node_id;
    }
  }
  return AddressOf(node_id);
}

// A data plane forwards only while its gate is closed. If that happens because this process has died, nothing can tell
// it the next stand-in, so a node that serves names its successor in advance.
void StandInDriver::TellPage() {
  const bool gate_is_open = serves() || node_.failover->View().active;
  const failover::LeaderAddress next = gate_is_open ? LikelySuccessor() : node_.stand_in.serving;
  if (std::exchange(on_page_, next) != next) {
    node_.deps.page->SetNearest({0, next.node_id, next.address});
  }
}

void StandInDriver::Announce(const failover::LeaderAddress& serving) {
  const failover::LeaderAddress before = std::exchange(node_.stand_in.serving, serving);
  if (before == serving) {
    return;
  }

  if (serving.node_id.empty()) {
    node_.Tell(/*warning=*/false, "failover_stand_in_ended", before.node_id + " no longer serves as a stand-in");
  } else {
    node_.Tell(/*warning=*/true, "failover_stand_in",
               serving.node_id + " serves as a stand-in, because there is no leader; `status` names the cause");
  }
  node_.links->Broadcast(role_.ToFrame());
}

}  // namespace aurora::cluster
