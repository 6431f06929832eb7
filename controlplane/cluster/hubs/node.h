// Node: what gossip reports about a live node, as far as roles depend on it. Source: docs/internals/hubs.md.
// Thread: values. Bounds: the constants here.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace aurora::hubs {

inline constexpr size_t kHubsMax = 16;
inline constexpr size_t kHubsPerRegion = 3;
inline constexpr size_t kNodesPerFurtherHub = 64;
// Hubs decide without agreement, so for a while there may be more than kHubsMax. The mesh accepts this many.
inline constexpr size_t kMeshMax = 32;
inline constexpr size_t kLeavesPerHubMax = 256;

struct Node {
  std::string uid;
  std::string node_id;
  std::string sync_addr;
  std::string gossip_addr = {};
  uint32_t region = 0;  // Hash() of the name
  uint32_t zone = 0;
  int64_t started_ms = 0;  // Unix time
  bool leaf = false;
  bool member = false;        // it has joined the cluster
  bool fixed = false;         // it keeps its role: by its settings, or because it votes
  bool witness = false;       // it has no data plane
  bool stopping = false;      // it is shutting down
  bool serves_stale = false;  // by its settings it keeps serving as a leaf without a hub
  bool suspect = false;       // it has missed a probe
  bool empty = false;         // it started without a cluster and has no policy yet; known only of this node
};

// The same on every node and in every version: FNV-1a with the finalizer of MurmurHash3.
constexpr uint64_t Hash(std::string_view text, uint64_t seed = 0) {
  uint64_t hash = 0xcbf29ce484222325 ^ seed;
  for (const char c : text) {
    hash = (hash ^ static_cast<uint8_t>(c)) * 0x100000001b3;
  }
  hash = (hash ^ (hash >> 33)) * 0xff51afd7ed558ccd;
  hash = (hash ^ (hash >> 33)) * 0xc4ceb9fe1a85ec53;
  return hash ^ (hash >> 33);
}

}  // namespace aurora::hubs
