// Leaves as they are sent between hubs and stored in role.pb. Source: proto/aurora/v1/hubs.proto.
// Thread: stateless. Errors: a list that cannot be read is absent; a missing or damaged file is an empty StoredRole.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "controlplane/cluster/hubs/directory.h"

namespace aurora::cluster {

std::string EncodeLeaves(std::span<const hubs::Leaf> leaves);
std::optional<std::vector<hubs::Leaf>> DecodeLeaves(const std::string& bytes);

// What must survive a restart: a leaf must not take itself for the only hub, and a hub must wait for the leaves that
// served before, also before gossip names them.
struct StoredRole {
  bool leaf = false;
  std::vector<hubs::Leaf> leaves;
  bool operator==(const StoredRole&) const = default;
};

StoredRole ReadRole(const std::string& path);
// Blocks. An empty role deletes the file.
absl::Status WriteRole(const std::string& path, const StoredRole& role);

}  // namespace aurora::cluster
