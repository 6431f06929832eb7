#include "controlplane/cluster/members/notices.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "controlplane/gossip/driver/address.h"
#include "controlplane/gossip/wire/address.h"
#include "shared/config/stored/cluster_dir.h"

namespace aurora::cluster {
namespace {

using gossipwire::Notice;

// Leaves, names and exchanges of gossip state have their turn only in every fifth review.
constexpr int64_t kReviewsPerSlowRound = 5;
// A leaf that is merely starting has no hub either, so it waits before it sends notices.
constexpr int kLeafWaitsReviews = 4;

}  // namespace

Notices::Notices(Deps deps)
    : deps_(deps), resolver_(deps_.loop, {.thread_count = 1}), sightings_(config::HasOwnCa(deps_.self.config)) {}

void Notices::Review(const roster::ClusterView& view) {
  sightings_.Review(uv::Loop::Now(), view);
  const bool is_slow_round = reviews_++ % kReviewsPerSlowRound == 0;
  if (is_slow_round) {
    contacted_.clear();
  }

  // The nodes of a bucket find each other there, and their addresses soon belong to others.
  if (view.cluster_id.empty() || deps_.self.HasBucket()) {
    return;
  }

  for (const auto& [node_id, node] : deps_.role.leaf() ? AbsentForLeaf() : AbsentForHub(view)) {
    const auto address = gossipwire::ParseAddress(node.gossip_addr);
    if (address.has_value() && (!node.leaf || is_slow_round)) {
      Send(node_id, node.leaf, *address);
    }
    if (!node.leaf && is_slow_round) {
      SendToName(node_id);
    }
  }
}

Notices::AbsentNodes Notices::AbsentForHub(const roster::ClusterView& view) const {
  AbsentNodes absent;
  for (const auto& [node_id, member] : deps_.former.entries()) {
    absent[node_id] = {member.gossip_addr, member.leaf};
  }

  // A machine may be created again before gossip has declared it dead.
  for (const roster::NodeView& node : view.nodes) {
    const streams::PeerState* const link = deps_.links.Find(node.uid);
    const bool is_connected = link != nullptr && link->up && node.status == roster::Status::kAlive;
    if (node.accepted && !node.self && !is_connected) {
      absent[node.node_id] = {node.gossip_addr};
    }
  }
  return absent;
}

Notices::AbsentNodes Notices::AbsentForLeaf() {
  reviews_without_hub_ = deps_.links.up_count() > 0 ? 0 : std::min(reviews_without_hub_ + 1, kLeafWaitsReviews);
  if (reviews_without_hub_ < kLeafWaitsReviews) {
    return {};
  }

  AbsentNodes absent;
  for (const hubs::RecentNode& node : deps_.role.stored().recent) {
    if (!node.leaf && node.node_id != deps_.self.node_id) {
      absent[node.node_id] = {node.gossip_addr};
    }
  }
  return absent;
}

void Notices::Send(const std::string& node_id, bool leaf, const gossipwire::Address& to) {
  const Notice::Kind kind = leaf ? Notice::Kind::kToLeaf : Notice::Kind::kToHub;
  deps_.gossip.SendNotice(to, gossipwire::MakeNotice(kind, deps_.self.node_id, node_id, deps_.roster.cluster_id()));
}

// A machine that is created again may get a new address under its old name, as in Compose.
void Notices::SendToName(const std::string& node_id) {
  const auto& seeds = deps_.self.settings.seed_nodes;
  const auto seed = std::ranges::find_if(seeds, [&node_id](const config::HostPort& one) {
    return one.host == node_id || one.host.starts_with(node_id + ".");
  });
  if (seed == seeds.end() || !resolving_.insert(node_id).second) {
    return;
  }

  resolver_.Resolve(seed->host, seed->port, [this, node_id](const absl::StatusOr<uv::Resolver::Addresses>& found) {
    resolving_.erase(node_id);
    if (found.ok() && !deps_.role.leaving()) {
      for (const sockaddr_storage& address : *found) {
        Send(node_id, /*leaf=*/false, gossip::FromSockaddr(address));
      }
    }
  });
}

void Notices::OnNotice(const gossip::ReceivedNotice& received) {
  const Notice& notice = received.notice;
  if (deps_.roster.cluster_id().empty() || deps_.role.leaving()) {
    return;
  }

  const bool is_of_this_cluster = gossipwire::IsOfCluster(notice, deps_.roster.cluster_id());
  const bool is_own = is_of_this_cluster && notice.from == deps_.self.node_id;
  if (notice.kind == Notice::Kind::kStranger) {
    if (is_own) {
      sightings_.OnStranger(uv::Loop::Now(), notice.to);
    }
  } else if (!is_of_this_cluster) {
    OnOtherCluster(received);
  } else if (!is_own) {
    OnMemberHeard(notice.from, received.from);
  }
}

void Notices::OnMemberHeard(const std::string& node_id, const gossipwire::Address& from) {
  // A leaf knows too few members to tell which ones are missing.
  if (!deps_.role.leaf()) {
    sightings_.OnHeard(uv::Loop::Now(), node_id, gossipwire::FormatIp(from.ip));
  }

  // It may have a new address, or have left and know no seed that runs.
  const bool is_due = contacted_.size() < roster::kTrackedMax && contacted_.insert(node_id).second;
  if (is_due && std::ranges::count(deps_.role.nodes(), node_id, &hubs::Node::node_id) == 0) {
    deps_.gossip.Contact(from);
  }
}

void Notices::OnOtherCluster(const gossip::ReceivedNotice& received) {
  // A new machine may have a generated host name. If `aurora run --cluster` has run at the address of a hub, that hub's
  // requests probably arrive here. Pods and autoscaled leaves reuse addresses too often for this conclusion.
  const bool has_lasting_address = config::HasOwnCa(deps_.self.config) && !deps_.self.HasBucket();
  const bool replaces_hub = received.notice.kind == Notice::Kind::kToHub && has_lasting_address;
  if (received.notice.to != deps_.self.node_id && !replaces_hub) {
    return;
  }

  deps_.new_cluster.OnClaim(received.notice.from);
  Notice response = received.notice;
  response.kind = Notice::Kind::kStranger;
  deps_.gossip.SendNotice(received.from, response);
}

}  // namespace aurora::cluster
