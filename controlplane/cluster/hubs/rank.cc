// Implements RankHubs, which plan.h declares.
#include <algorithm>
#include <cmath>
#include <map>
#include <tuple>

#include "controlplane/cluster/hubs/plan.h"

namespace aurora::hubs {
namespace {

struct Occupancy {
  size_t hubs = 0;  // those that stay and have joined
  size_t leaves = 0;

  // The places on each hub that the region's own leaves do not need, even after one of its hubs has failed.
  size_t SparePlaces() const {
    const size_t needed = hubs <= 2 ? leaves : 2 * leaves / (hubs - 1);
    return kLeavesPerHubMax - std::min(needed, kLeavesPerHubMax);
  }
};
using Occupancies = std::map<uint32_t, Occupancy>;  // by region

struct RankedHub {
  const Node* node = nullptr;
  bool distant = false;
  bool crowded = false;  // it is distant and has no spare places
  double score = 0;
  uint64_t hash = 0;

  auto Order() const { return std::tuple(!node->member, node->stopping, distant, crowded, score, hash); }
};

bool IsSteady(const Node& hub) {
  return hub.member && !hub.stopping;
}

// A hub that has not joined learns the cluster from a leaf that has.
bool MayAttach(const Node& leaf, const Node& node) {
  const bool takes_leaves = !node.leaf && !node.witness;
  return takes_leaves && node.uid != leaf.uid && (node.member || leaf.member);
}

// Rendezvous hashing: a hub that comes or goes moves only its own leaves. A distant hub is weighted by its spare
// places, so it gets its part of the leaves of other regions, and a change of the weight moves few of them.
RankedHub Rate(const Node& leaf, const Node& hub, uint64_t seed, const Occupancy& occupancy) {
  RankedHub rated{.node = &hub, .distant = hub.region != leaf.region, .hash = Hash(hub.uid, seed)};
  const size_t spare = occupancy.SparePlaces();
  rated.crowded = rated.distant && spare == 0;
  if (rated.distant && spare > 0) {
    const double uniform = static_cast<double>(rated.hash >> 11) * 0x1p-53;  // in [0, 1)
    rated.score = -std::log1p(-uniform) / static_cast<double>(spare);
  }
  return rated;
}

// If a region lacks two places for each leaf, only its oldest leaves take two, so that one is left for all others.
bool TakesOneLocalPlace(const Node& leaf, std::span<const Node> nodes, const Occupancy& own) {
  const size_t places = own.hubs * kLeavesPerHubMax;
  if (own.hubs < 2 || 2 * own.leaves <= places) {
    return false;
  }
  const auto older = std::ranges::count_if(nodes, [&leaf](const Node& node) {
    return node.leaf && node.region == leaf.region &&
           std::tie(node.started_ms, node.uid) < std::tie(leaf.started_ms, leaf.uid);
  });
  return own.leaves + static_cast<size_t>(older) >= places;
}

}  // namespace

std::vector<const Node*> RankHubs(const Node& leaf, std::span<const Node> nodes) {
  Occupancies regions;
  std::vector<const Node*> ranked;
  for (const Node& node : nodes) {
    if (node.leaf) {
      ++regions[node.region].leaves;
    } else if (MayAttach(leaf, node)) {
      ranked.push_back(&node);
      regions[node.region].hubs += IsSteady(node) ? 1U : 0U;
    }
  }

  const uint64_t seed = Hash(leaf.uid);
  std::vector<RankedHub> hubs;
  hubs.reserve(ranked.size());
  for (const Node* hub : ranked) {
    hubs.push_back(Rate(leaf, *hub, seed, regions[hub->region]));
  }
  std::ranges::sort(hubs, {}, &RankedHub::Order);

  // Only the first hub is taken from the leaf's zone, so that the two do not fail together.
  const auto near = std::ranges::find_if(hubs, [&leaf](const RankedHub& hub) {
    return IsSteady(*hub.node) && !hub.distant && hub.node->zone == leaf.zone;
  });
  if (near != hubs.end()) {
    std::rotate(hubs.begin(), near, near + 1);
  }

  // The other local hubs stay ahead of the other distant ones, in case the first hub is full.
  if (TakesOneLocalPlace(leaf, nodes, regions[leaf.region])) {
    const auto distant = std::ranges::find_if(
        hubs, [](const RankedHub& hub) { return IsSteady(*hub.node) && hub.distant && !hub.crowded; });
    if (distant != hubs.end()) {
      std::rotate(hubs.begin() + 1, distant, distant + 1);
    }
  }

  std::ranges::transform(hubs, ranked.begin(), &RankedHub::node);
  return ranked;
}

}  // namespace aurora::hubs
