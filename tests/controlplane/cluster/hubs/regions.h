// Clusters of several regions. A region's number is its position in a list of sizes.
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <vector>

#include "controlplane/cluster/hubs/node.h"

namespace aurora::hubs {

using Sizes = std::vector<size_t>;  // by region

inline const Sizes kTenRegions = {400, 200, 120, 80, 60, 50, 40, 25, 15, 10};
inline const Sizes kHubsOfTenRegions = {4, 2, 2, 2, 1, 1, 1, 1, 1, 1};

// Members of this version in three zones. The oldest ones of each region are its hubs.
inline std::vector<Node> MakeRegions(const Sizes& sizes, const Sizes& hubs) {
  std::vector<Node> nodes;
  for (uint32_t region = 0; region < sizes.size(); ++region) {
    for (size_t i = 0; i < sizes[region]; ++i) {
      Node& node = nodes.emplace_back();
      node.uid = node.node_id = "n" + std::to_string(nodes.size() - 1);
      node.region = region;
      node.zone = static_cast<uint32_t>(i % 3);
      node.started_ms = static_cast<int64_t>(nodes.size());
      node.leaf = i >= hubs[region];
      node.member = true;
    }
  }
  return nodes;
}

inline Sizes HubsByRegion(std::span<const Node> nodes) {
  Sizes hubs;
  for (const Node& node : nodes) {
    hubs.resize(std::max<size_t>(hubs.size(), node.region + 1));
    hubs[node.region] += node.leaf || node.witness ? 0U : 1U;
  }
  return hubs;
}

}  // namespace aurora::hubs
