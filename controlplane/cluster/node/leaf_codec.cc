#include "controlplane/cluster/node/leaf_codec.h"

#include <filesystem>
#include <fstream>
#include <system_error>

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
    entry.set_problem(leaf.problem);
    entry.mutable_gossip_key_fingerprints()->Add(leaf.gossip_keys.begin(), leaf.gossip_keys.end());
    entry.set_timeout_ms(static_cast<uint32_t>(leaf.timeout.millis()));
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
                      .problem = entry.problem(),
                      .gossip_keys = {entry.gossip_key_fingerprints().begin(), entry.gossip_key_fingerprints().end()},
                      .timeout = Duration::Millis(entry.timeout_ms())});
  }
  return leaves;
}

}  // namespace

std::string EncodeLeaves(std::span<const hubs::Leaf> leaves) {
  v1::LeafList list;
  PutLeaves(leaves, list.mutable_leaves());
  return list.SerializeAsString();
}

std::optional<std::vector<hubs::Leaf>> DecodeLeaves(const std::string& bytes) {
  v1::LeafList list;
  return list.ParseFromString(bytes) ? std::optional(LeavesOf(list.leaves())) : std::nullopt;
}

StoredRole ReadRole(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  v1::StoredRole stored;
  return file && stored.ParseFromIstream(&file) ? StoredRole{stored.leaf(), LeavesOf(stored.leaves())} : StoredRole();
}

absl::Status WriteRole(const std::string& path, const StoredRole& role) {
  std::error_code error;
  if (role == StoredRole()) {
    std::filesystem::remove(path, error);
  } else {
    v1::StoredRole stored;
    stored.set_leaf(role.leaf);
    PutLeaves(role.leaves, stored.mutable_leaves());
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
