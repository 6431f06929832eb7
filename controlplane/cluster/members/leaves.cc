// HubRole, the leaves as a hub knows them: the directory, and their part of the status. Source:
// docs/internals/hubs.md#the-directory.
#include <algorithm>
#include <utility>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/members/leaf_codec.h"
#include "controlplane/cluster/members/peers.h"
#include "controlplane/cluster/members/role.h"

namespace aurora::cluster {
namespace {

using LeafState = hubs::Directory::State;

constexpr size_t kLostNamed = 8;
constexpr size_t kLeavesReviewedAtOnce = 32;

hubs::Leaf LeafOf(const roster::LeafView& view) {
  const roster::NodeView& node = view.node;
  return {.uid = node.uid,
          .node_id = node.node_id,
          .node_name = node.node_name,
          .region = node.region,
          .zone = node.zone,
          .version = node.version,
          .advertise_url = node.advertise_url,
          .gossip_addr = node.gossip_addr,
          .sync_addr = node.sync_addr,
          .data_plane = node.data_plane,
          .cordoned = node.cordoned,
          .unready = node.unready,
          .problem = view.problems.empty() ? "" : view.problems.front().text,
          .gossip_keys = node.gossip_keys,
          .timeout = view.timeout,
          .serves_stale = view.serves_stale,
          .traffic_reason = node.traffic_reason};
}

roster::Status StatusOf(LeafState state) {
  switch (state) {
    case LeafState::kAttached:
      return roster::Status::kAlive;
    case LeafState::kDetached:
      return roster::Status::kSuspect;
    case LeafState::kFailed:
      return roster::Status::kFailed;
    case LeafState::kLeft:
      return roster::Status::kLeft;
  }
  return roster::Status::kFailed;
}

roster::NodeView ViewOf(const hubs::Directory::Entry& entry) {
  const hubs::Leaf& leaf = entry.leaf;
  roster::NodeView node;
  node.uid = leaf.uid;
  node.node_id = leaf.node_id;
  node.node_name = leaf.node_name.empty() ? leaf.node_id : leaf.node_name;
  node.region = leaf.region;
  node.zone = leaf.zone;
  node.status = StatusOf(entry.state);
  node.role = leaf.hub ? "peer" : "leaf";
  node.data_plane = entry.IsMember() ? leaf.data_plane : "down";
  node.cordoned = entry.IsMember() && leaf.cordoned;
  node.unready = entry.IsMember() && leaf.unready;
  node.traffic_reason = entry.IsMember() ? leaf.traffic_reason : "";
  node.advertise_url = leaf.advertise_url;
  node.gossip_addr = leaf.gossip_addr;
  node.sync_addr = leaf.sync_addr;
  node.version = leaf.version;
  node.gossip_keys = leaf.gossip_keys;
  node.had_data_plane = entry.had_data_plane;
  return node;
}

std::set<std::string> NodeIdsOf(const roster::ClusterView& view) {
  std::set<std::string> ids;
  for (const roster::NodeView& node : view.nodes) {
    ids.insert(node.node_id);
  }
  return ids;
}

}  // namespace

// Call it before the leaf's Replicate stream can come up: the other hubs must hear of a leaf before it serves.
void HubRole::TellAttached() {
  if (leaf_ || leaving_) {
    return;
  }
  std::vector<hubs::Leaf> attached;
  for (const roster::LeafView& leaf : deps_.roster.View(uv::Loop::Now()).leaves) {
    hubs::Leaf& entry = attached.emplace_back(LeafOf(leaf));
    if (const streams::PeerState* link = deps_.links.Find(entry.uid); link != nullptr && link->heartbeat != nullptr) {
      const v1::Heartbeat& heartbeat = *link->heartbeat;
      entry.provider_faults = {heartbeat.provider_faults().begin(), heartbeat.provider_faults().end()};
      entry.provider_warnings = {heartbeat.provider_warnings().begin(), heartbeat.provider_warnings().end()};
    }
  }
  if (attached == attached_) {
    return;
  }
  attached_ = std::move(attached);
  directory_.SetAttached(uv::Loop::Now(), deps_.self.uid, attached_);
  TellHasLeaves();
  for (const std::string& uid : LinkedUids(deps_.links)) {
    SendLeaves(uid, {attached_});
  }
  deps_.announce();  // it names the leader while there are leaves
}

bool HubRole::MayDeferReview(const streams::PeerState& peer) const {
  const auto leaf = std::ranges::find(attached_, peer.uid, &hubs::Leaf::uid);
  if (attached_.size() <= kLeavesReviewedAtOnce || leaf == attached_.end() || peer.heartbeat == nullptr) {
    return false;
  }

  const bool was_ready = !leaf->unready && leaf->data_plane == "up";
  const bool becomes_unready = was_ready && peer.heartbeat->unready();
  const bool becomes_cordoned = !leaf->cordoned && peer.heartbeat->cordoned();
  return !becomes_unready && !becomes_cordoned;
}

void HubRole::SendLeaves(const std::string& uid, const LeafNews& news) {
  if (const streams::PeerState* peer = deps_.links.Find(uid); peer != nullptr && !IsLeafPeer(*peer)) {
    v1::ReplicateFrame frame;
    frame.set_leaves(EncodeLeaves(news, ClocksNow()));
    deps_.sync.Send(uid, std::move(frame));
  }
}

// The hub at the other end may be new, or may have been away, and its wait=all must name the same nodes.
LeafNews HubRole::FirstNews() const {
  LeafNews news{attached_, leaf_ ? recent_.Lost() : directory_.Lost()};
  for (const auto& [node_id, entry] : directory_.entries()) {
    if (entry.state == LeafState::kLeft) {
      news.left.push_back({.uid = entry.leaf.uid, .node_id = node_id});
    }
  }
  return news;
}

void HubRole::OnReplicateStream(const std::string& uid, bool up) {
  if (up) {
    if (const LeafNews news = FirstNews(); !news.attached.empty() || !news.lost.empty() || !news.left.empty()) {
      SendLeaves(uid, news);
    }
  } else if (!leaf_) {
    directory_.SetAttached(uv::Loop::Now(), uid, {});
  }
  if (leaf_) {
    deps_.on_limits_changed();
  }
}

void HubRole::OnLeaves(const std::string& uid, const std::string& encoded) {
  const Clocks clocks = ClocksNow();
  const std::optional<LeafNews> news = leaf_ ? std::nullopt : DecodeLeaves(encoded, clocks);
  if (!news.has_value()) {
    return;
  }
  directory_.SetAttached(clocks.now, uid, news->attached);
  for (const hubs::LostNode& lost : news->lost) {
    directory_.OnLost(clocks.now, lost);
  }
  for (const hubs::Leaf& leaf : news->left) {
    directory_.OnLeft(clocks.now, leaf.node_id, leaf.uid);
  }
  ForgetSettledLosses();
  TellHasLeaves();
}

// The roster accounts for the hubs that it knows, this one included, and carries the removals of operators.
void HubRole::ForgetSettledLosses() {
  const Clocks clocks = ClocksNow();
  for (const roster::NodeView& node : deps_.roster.View(clocks.now).nodes) {
    const hubs::Directory::Entry* const entry = directory_.Find(node.node_id);
    if (entry != nullptr && !entry->IsMember() && (node.self || node.accepted)) {
      directory_.Forget(node.node_id);
    }
  }
  for (const roster::RemovedNode& removed : deps_.roster.Heartbeat().removed) {
    directory_.OnRemoved(clocks.now, removed.node_id, removed.uid, clocks.InstantOf(removed.at_ms));
  }
}

void HubRole::TellHasLeaves() {
  const auto is_member = [](const auto& each) { return each.second.IsMember(); };
  deps_.sync.SetHasLeaves(std::ranges::any_of(directory_.entries(), is_member));
}

void HubRole::ReviewLeaves() {
  if (leaf_) {
    return;
  }
  const Instant now = uv::Loop::Now();
  for (const hubs::Node& node : std::span(nodes_).subspan(1)) {
    if (node.leaf && node.member) {
      const hubs::Leaf leaf{.uid = node.uid,
                            .node_id = node.node_id,
                            .gossip_addr = node.gossip_addr,
                            .timeout = deps_.self.settings.leaf_timeout,
                            .serves_stale = node.serves_stale};
      directory_.OnSeen(now, leaf, node.stopping);
    } else if (!node.leaf && node.member) {
      directory_.Forget(node.node_id);
    }
  }
  TellHasLeaves();
  if (directory_.entries().empty()) {
    return;
  }
  ForgetSettledLosses();
  const std::shared_ptr<const gossip::MemberList> members = deps_.gossip.Members();
  for (const gossip::Member& member : *members) {
    if (member.state == gossipwire::NodeState::kLeft) {
      directory_.OnLeft(now, member.name, membership::ParseMeta(member.meta).value_or(membership::NodeMeta()).uid);
    }
  }
  for (const std::string& node_id : directory_.Tick(now)) {
    deps_.events.Tell(/*warning=*/true, "node_failed",
                      "the leaf " + node_id + " has failed: no hub has been connected to it for its timeout");
  }
}

std::string HubRole::LostWarning() const {
  const std::vector<hubs::LostNode> lost = directory_.Lost();
  if (lost.empty()) {
    return "";
  }
  std::string names;
  for (const hubs::LostNode& node : std::span(lost).first(std::min(lost.size(), kLostNamed))) {
    names += (names.empty() ? "" : ", ") + node.leaf.node_id;
  }
  if (lost.size() > kLostNamed) {
    names += " and " + std::to_string(lost.size() - kLostNamed) + " more";
  }
  const char* const advice = deps_.self.HasBucket()
                                 ? "; each is removed after two minutes, unless the bucket shows that it still runs"
                                 : "; reconnect each node, or stop it and run `aurora-ctl nodes remove`";
  return "unreachable, and may still accept revoked keys: " + names + advice;
}

std::vector<roster::NodeView> HubRole::LeavesBeside(const roster::ClusterView& view) const {
  const std::set<std::string> listed = NodeIdsOf(view);
  std::vector<roster::NodeView> leaves;
  for (const auto& [node_id, entry] : directory_.entries()) {
    if (!listed.contains(node_id)) {
      leaves.push_back(ViewOf(entry));
    }
  }
  return leaves;
}

// A leaf that has failed degrades nothing: no node depends on it.
roster::ClusterView HubRole::ViewWithLeaves() const {
  roster::ClusterView view = deps_.roster.View(uv::Loop::Now());
  const std::set<std::string> listed = NodeIdsOf(view);
  for (const auto& [node_id, entry] : directory_.entries()) {
    if (listed.contains(node_id)) {
      continue;  // it is changing its role
    }
    view.nodes.push_back(ViewOf(entry));
    view.node_count += entry.IsMember() ? 1 : 0;
    view.healthy_count += entry.state == LeafState::kAttached ? 1 : 0;
    if (entry.state == LeafState::kDetached) {
      view.reasons.push_back(
          {faults::Code::kNodeSuspect, "the leaf " + node_id + " is suspect: it is connected to no hub", node_id});
    } else if (entry.state == LeafState::kAttached && !entry.leaf.problem.empty()) {
      view.reasons.push_back({faults::Code::kNodeProblem, entry.leaf.problem, node_id});
    }
    roster::AddDataPlaneReason(view.nodes.back(), view);
  }
  if (leaf_ && CaughtUpHubs().empty()) {
    view.reasons.push_back({faults::Code::kNoHub, LeafProblem()});
  }
  std::sort(view.nodes.begin(), view.nodes.end(), [](const auto& a, const auto& b) { return a.node_id < b.node_id; });
  view.state = view.reasons.empty() ? "healthy" : "degraded";
  return view;
}

}  // namespace aurora::cluster
