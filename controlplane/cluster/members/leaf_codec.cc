#include "controlplane/cluster/members/leaf_codec.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <span>
#include <system_error>
#include <utility>

#include "aurora/v1/hubs.pb.h"
#include "shared/base/status.h"

namespace aurora::cluster {
namespace {

using LeafEntries = google::protobuf::RepeatedPtrField<v1::LeafEntry>;

void PutLeaves(std::span<const hubs::Leaf> leaves, LeafEntries* out) {
  for (const hubs::Leaf& leaf : leaves) {
    v1::LeafEntry& entry = *out->Add();
    entry.set_node_uid(leaf.uid);
    entry.set_node_id(leaf.node_id);
    entry.set_node_name(leaf.node_name);
    entry.set_region(leaf.region);
    entry.set_zone(leaf.zone);
    entry.set_version(leaf.version);
    entry.set_advertise_url(leaf.advertise_url);
    entry.set_gossip_addr(leaf.gossip_addr);
    entry.set_sync_addr(leaf.sync_addr);
    entry.set_data_plane(leaf.data_plane);
    entry.set_cordoned(leaf.cordoned);
    entry.set_unready(leaf.unready);
    entry.set_traffic_reason(leaf.traffic_reason);
    entry.set_problem(leaf.problem);
    entry.mutable_provider_faults()->Add(leaf.provider_faults.begin(), leaf.provider_faults.end());
    entry.mutable_provider_warnings()->Add(leaf.provider_warnings.begin(), leaf.provider_warnings.end());
    entry.mutable_gossip_key_fingerprints()->Add(leaf.gossip_keys.begin(), leaf.gossip_keys.end());
    entry.set_timeout_ms(static_cast<uint32_t>(leaf.timeout.millis()));
    entry.set_serves_stale(leaf.serves_stale);
    entry.set_hub(leaf.hub);
  }
}

std::vector<hubs::Leaf> LeavesOf(const LeafEntries& entries) {
  std::vector<hubs::Leaf> leaves;
  for (const v1::LeafEntry& entry : entries) {
    leaves.push_back({.uid = entry.node_uid(),
                      .node_id = entry.node_id(),
                      .node_name = entry.node_name(),
                      .region = entry.region(),
                      .zone = entry.zone(),
                      .version = entry.version(),
                      .advertise_url = entry.advertise_url(),
                      .gossip_addr = entry.gossip_addr(),
                      .sync_addr = entry.sync_addr(),
                      .data_plane = entry.data_plane(),
                      .cordoned = entry.cordoned(),
                      .unready = entry.unready(),
                      .problem = entry.problem(),
                      .gossip_keys = {entry.gossip_key_fingerprints().begin(), entry.gossip_key_fingerprints().end()},
                      .timeout = Duration::Millis(entry.timeout_ms()),
                      .serves_stale = entry.serves_stale(),
                      .hub = entry.hub()});
    leaves.back().provider_faults = {entry.provider_faults().begin(), entry.provider_faults().end()};
    leaves.back().provider_warnings = {entry.provider_warnings().begin(), entry.provider_warnings().end()};
    leaves.back().traffic_reason = entry.traffic_reason();
  }
  return leaves;
}

// Only what names the node, so that kLostMax of them fit into a frame.
void PutLost(std::span<const hubs::LostNode> nodes, const Clocks& clocks, LeafEntries* out) {
  for (const hubs::LostNode& lost : nodes.first(std::min(nodes.size(), hubs::kLostMax))) {
    v1::LeafEntry& entry = *out->Add();
    entry.set_node_uid(lost.leaf.uid);
    entry.set_node_id(lost.leaf.node_id);
    entry.set_gossip_addr(lost.leaf.gossip_addr);
    entry.set_serves_stale(true);
    entry.set_hub(lost.leaf.hub);
    entry.set_lost_since_unix_ms(clocks.wall_ms - (clocks.now - lost.since).millis());
  }
}

std::vector<hubs::LostNode> LostOf(const LeafEntries& entries, const Clocks& clocks) {
  std::vector<hubs::LostNode> lost;
  auto entry = entries.begin();
  for (hubs::Leaf& leaf : LeavesOf(entries)) {
    lost.push_back({std::move(leaf), clocks.InstantOf((entry++)->lost_since_unix_ms())});
  }
  return lost;
}

void PutRecent(const hubs::RecentNode& node, v1::RecentNode* out) {
  out->set_node_uid(node.uid);
  out->set_node_id(node.node_id);
  out->set_gossip_addr(node.gossip_addr);
  out->set_leaf(node.leaf);
  out->set_serves_stale(node.serves_stale);
  out->set_left(node.left);
}

}  // namespace

// Times from other nodes may be anything, so the age is bounded before it is converted.
Instant Clocks::InstantOf(int64_t unix_ms) const {
  constexpr Duration kAgeMax = Duration::Seconds(int64_t{365} * 86400);
  return now - Duration::Millis(wall_ms - std::clamp(unix_ms, wall_ms - kAgeMax.millis(), wall_ms));
}

std::string EncodeLeaves(const LeafNews& news, const Clocks& clocks) {
  v1::LeafList list;
  PutLeaves(news.attached, list.mutable_leaves());
  PutLost(news.lost, clocks, list.mutable_lost());
  PutLeaves(news.left, list.mutable_left());
  return list.SerializeAsString();
}

std::optional<LeafNews> DecodeLeaves(const std::string& bytes, const Clocks& clocks) {
  v1::LeafList list;
  if (!list.ParseFromString(bytes)) {
    return std::nullopt;
  }
  return LeafNews{LeavesOf(list.leaves()), LostOf(list.lost(), clocks), LeavesOf(list.left())};
}

StoredRole ReadRole(const std::string& path, const Clocks& clocks) {
  std::ifstream file(path, std::ios::binary);
  v1::StoredRole stored;
  if (!file || !stored.ParseFromIstream(&file)) {
    return {};
  }
  StoredRole role{stored.leaf(), LeavesOf(stored.leaves()), LostOf(stored.lost(), clocks)};
  for (const v1::RecentNode& node : stored.recent()) {
    role.recent.push_back(
        {node.node_uid(), node.node_id(), node.gossip_addr(), node.leaf(), node.serves_stale(), node.left()});
  }
  return role;
}

absl::Status WriteRole(const std::string& path, const StoredRole& role, const Clocks& clocks) {
  std::error_code error;
  if (role == StoredRole()) {
    std::filesystem::remove(path, error);
  } else {
    v1::StoredRole stored;
    stored.set_leaf(role.leaf);
    PutLeaves(role.leaves, stored.mutable_leaves());
    PutLost(role.lost, clocks, stored.mutable_lost());
    for (const hubs::RecentNode& node : role.recent) {
      PutRecent(node, stored.add_recent());
    }
    const std::string draft = path + ".new";
    std::ofstream file(draft, std::ios::binary | std::ios::trunc);
    file << stored.SerializeAsString();
    file.close();
    if (!file) {
      return Unavailable(draft + " cannot be written");
    }
    std::filesystem::rename(draft, path, error);
  }
  return error ? Unavailable(path + ": " + error.message()) : absl::OkStatus();
}

}  // namespace aurora::cluster
