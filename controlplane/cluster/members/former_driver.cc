#include "controlplane/cluster/members/former_driver.h"

#include <algorithm>
#include <fstream>
#include <ranges>

#include "aurora/v1/admin.pb.h"
#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/members/peers.h"
#include "shared/config/stored/write_file.h"
#include "shared/log/log.h"

namespace aurora::cluster {

FormerDriver::FormerDriver(Deps deps) : deps_(deps), path_(deps_.self.config.storage.state_dir + "/former_members.pb") {
  // The file may be from a cluster that this node was in before it lost its databases.
  std::ifstream file(path_, std::ios::binary);
  if (v1::FormerMembers list; list.ParseFromIstream(&file) && list.cluster_id() == deps_.self.first_cluster_id) {
    Merge(list);
  }
  stored_ = core_.entries();
}

bool FormerDriver::IsActive() const {
  return !deps_.role.leaf() && !deps_.role.leaving() && !deps_.roster.cluster_id().empty();
}

void FormerDriver::Review(const roster::ClusterView& view) {
  if (!IsActive()) {
    return;
  }
  core_.Observe(WallMs(), view, deps_.roster.Heartbeat().removed);
  if (core_.entries() == stored_) {
    return;
  }

  stored_ = core_.entries();
  deps_.election.Submit([path = path_, bytes = Encode().SerializeAsString()](identity::ElectionDb& /*db*/) {
    if (const absl::Status status = config::ReplaceFile(path, bytes); !status.ok()) {
      log::Warn("cannot store the former members", {{"why", status}});
    }
    return absl::OkStatus();
  });
  for (const std::string& uid : LinkedUids(deps_.links)) {
    SendTo(uid);
  }
}

void FormerDriver::OnLinkUp(const std::string& uid) {
  if (IsActive()) {
    SendTo(uid);
  }
}

void FormerDriver::SendTo(const std::string& uid) {
  const streams::PeerState* const peer = deps_.links.Find(uid);
  if (peer != nullptr && !IsLeafPeer(*peer) && !core_.entries().empty()) {
    v1::ControlFrame frame;
    *frame.mutable_former_members() = Encode();
    deps_.links.Send(uid, frame);
  }
}

// A node that is joining gets the list a moment before it has the cluster's id.
void FormerDriver::OnList(const v1::FormerMembers& list) {
  const std::string& cluster_id = deps_.roster.cluster_id();
  if (!deps_.role.leaf() && (cluster_id.empty() || cluster_id == list.cluster_id())) {
    Merge(list);
  }
}

void FormerDriver::Merge(const v1::FormerMembers& list) {
  const auto cut = [](const std::string& text) { return text.substr(0, roster::kTextMax); };
  constexpr int kEntriesMax = 2 * (roster::kFormerMembersMax + roster::kFailedMembersMax);
  const int count = std::min(list.nodes_size(), kEntriesMax);
  for (int i = 0; i < count; ++i) {
    const v1::FormerMember& node = list.nodes(i);
    core_.Merge({cut(node.node_uid()), cut(node.node_id()), cut(node.gossip_addr()), cut(node.version()), node.leaf(),
                 node.since_unix_ms(), node.has_failed() ? std::optional(node.failed()) : std::nullopt,
                 node.removed()});
  }
}

v1::FormerMembers FormerDriver::Encode() const {
  v1::FormerMembers list;
  list.set_cluster_id(deps_.roster.cluster_id());
  for (const auto& [node_id, member] : core_.entries()) {
    v1::FormerMember& node = *list.add_nodes();
    node.set_node_uid(member.uid);
    node.set_node_id(node_id);
    node.set_gossip_addr(member.gossip_addr);
    node.set_version(member.version);
    node.set_leaf(member.leaf);
    node.set_since_unix_ms(member.since_ms);
    node.set_removed(member.removed);
    if (member.failed.has_value()) {
      node.set_failed(*member.failed);
    }
  }
  return list;
}

void FormerDriver::NoteSilent(roster::FormerMember member) {
  member.removed = true;
  member.since_ms = WallMs();
  core_.Merge(member);
  Review(deps_.role.ViewWithLeaves());  // The other hubs have just heard of the removal, and dropped their entries.
}

std::vector<roster::FormerMember> FormerDriver::AbsentNodes() const {
  if (!IsActive()) {
    return {};
  }
  roster::FormerMembers::Entries absent = core_.entries();
  std::erase_if(absent, [](const auto& entry) { return entry.second.removed; });

  // The list lacks the leaves that are lost, and the nodes that have ended before they had joined.
  for (const roster::NodeView& node : deps_.role.ViewWithLeaves().nodes) {
    if (node.status == roster::Status::kAlive) {
      absent.erase(node.node_id);
    } else if (node.status != roster::Status::kSuspect && !node.guest) {
      const bool is_leaf = node.role == "leaf";
      const bool may_serve = node.status == roster::Status::kFailed && node.role != "witness";
      absent[node.node_id] = {node.uid, node.node_id, node.gossip_addr, node.version, is_leaf, 0, may_serve};
    }
  }
  return absent | std::views::values | std::ranges::to<std::vector>();
}

void FormerDriver::AddTo(v1::Propagation& propagation) {
  if (!IsActive()) {
    return;
  }
  const roster::ClusterView view = deps_.role.ViewWithLeaves();
  Review(view);  // A node may have left while the write was waiting for it.

  for (const auto& entry : core_.entries()) {
    const std::string& node_id = entry.first;
    const auto names_it = [&node_id](const auto& ids) { return std::count(ids.begin(), ids.end(), node_id) > 0; };
    if (names_it(propagation.pending()) || names_it(propagation.unreachable()) || names_it(propagation.gone())) {
      continue;
    }

    // The report covers the members, so one that it does not name had the row before it failed.
    const auto is_member = [&node_id](const roster::NodeView& node) {
      return node.accepted && node.node_id == node_id;
    };
    if (entry.second.removed) {
      propagation.mutable_removed()->add_node_ids(node_id);
    } else if (!entry.second.MayServe()) {
      propagation.mutable_left()->add_node_ids(node_id);
    } else if (std::ranges::none_of(view.nodes, is_member)) {
      propagation.add_gone(node_id);
    }
  }
}

}  // namespace aurora::cluster
