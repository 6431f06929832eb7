// Shares: how many of the kHubsMax hubs each region gets. Source: docs/internals/hubs.md#the-share-of-a-region.
// Thread: pure functions. Bounds: linear in the regions. Errors: none.
// Always: the shares by size stay the same while hubs are promoted and step down to reach them.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "controlplane/cluster/hubs/node.h"

namespace aurora::hubs {

// Up to this many regions can each have kHubsPerRegion hubs.
inline constexpr size_t kFewRegions = kHubsMax / kHubsPerRegion;
// Each leaf takes a place on two hubs, so a region needs a hub for this many nodes.
inline constexpr size_t kNodesPerNeededHub = kLeavesPerHubMax / 2;

// Witnesses and stopping nodes are in none of these numbers.
struct RegionCount {
  size_t nodes = 0;
  size_t eligible = 0;  // hubs, and leaves that may become hubs
  size_t held = 0;      // hubs that have joined the cluster
  size_t fixed = 0;     // hubs that never step down
};

// The most hubs that a region keeps while no other region needs their places.
size_t ToleratedHubs(size_t nodes);

// Returns a share for each region. All nodes must list the regions in the same order, which breaks ties.
std::vector<size_t> SharesBySize(std::span<const RegionCount> regions, size_t witnesses);

}  // namespace aurora::hubs
