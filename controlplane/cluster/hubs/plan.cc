#include "controlplane/cluster/hubs/plan.h"

#include <algorithm>
#include <map>
#include <tuple>

namespace aurora::hubs {
namespace {

struct Region {
  std::vector<const Node*> hubs;  // without witnesses; the one that steps down first is the last
  std::vector<const Node*> candidates;
};
using Regions = std::map<uint32_t, Region>;

bool IsSenior(const Node* a, const Node* b) {
  const auto order = [](const Node* node) {
    return std::tuple(!node->fixed, !node->member, node->started_ms, std::string_view(node->uid));
  };
  return order(a) < order(b);
}

// A zone without a hub comes first, then the node that has run longest.
const Node* TakeCandidate(Region& region) {
  const auto covered = [&](const Node* node) {
    return std::ranges::any_of(region.hubs, [&](const Node* hub) { return hub->zone == node->zone; });
  };
  const auto best = std::min_element(region.candidates.begin(), region.candidates.end(), [&](auto* a, auto* b) {
    return covered(a) != covered(b) ? covered(b) : IsSenior(a, b);
  });
  const Node* const taken = *best;
  region.candidates.erase(best);
  return taken;
}

// Newcomers step down first, then the youngest hub of the region that has the most. Null: no region can spare one.
Region* RegionWithSurplus(Regions& regions, size_t wanted) {
  const auto order = [](const Region* r) { return std::pair(!r->hubs.back()->member, r->hubs.size()); };
  Region* most = nullptr;
  for (auto& [hash, region] : regions) {
    if (region.hubs.size() > wanted && !region.hubs.back()->fixed &&
        (most == nullptr || order(&region) > order(most))) {
      most = &region;
    }
  }
  return most;
}

}  // namespace

Plan MakePlan(std::span<const Node> nodes, bool members_only) {
  Regions regions;
  size_t total = 0;
  for (const Node& node : nodes) {
    if (node.stopping || (members_only && !node.member) || (node.leaf && node.fixed)) {
      continue;
    }
    total += static_cast<size_t>(!node.leaf);
    if (!node.witness) {
      Region& region = regions[node.region];
      (node.leaf ? region.candidates : region.hubs).push_back(&node);
    }
  }
  // With more than kHubsMax regions this is 0: no leaf is promoted, and any region may lose its hub.
  const size_t wanted = std::min(kHubsPerRegion, kHubsMax / std::max<size_t>(regions.size(), 1));
  Plan plan;
  for (auto& [hash, region] : regions) {
    std::sort(region.hubs.begin(), region.hubs.end(), IsSenior);
    const bool urgent = region.hubs.size() <= 1;
    while (region.hubs.size() < std::max<size_t>(wanted, total < kHubsPerRegion ? 1 : 0) &&
           !region.candidates.empty()) {
      const Node* const node = region.hubs.emplace_back(TakeCandidate(region));
      plan.promote.insert(node->uid);
      if (urgent) {
        plan.urgent.insert(node->uid);
      }
      ++total;
    }
  }
  for (; total > kHubsMax; --total) {
    Region* const region = RegionWithSurplus(regions, wanted);
    if (region == nullptr) {
      break;
    }
    plan.demote.insert(region->hubs.back()->uid);
    region->hubs.pop_back();
  }
  return plan;
}

std::vector<const Node*> RankHubs(const Node& leaf, std::span<const Node> nodes) {
  std::vector<const Node*> ranked;
  for (const Node& node : nodes) {
    // A hub that has not joined learns the cluster from a leaf that has.
    if (!node.leaf && !node.witness && !node.legacy && node.uid != leaf.uid && (node.member || leaf.member)) {
      ranked.push_back(&node);
    }
  }
  // Rendezvous hashing: a hub that comes or goes moves only its own leaves.
  const auto order = [&leaf, seed = Hash(leaf.uid)](const Node* hub) {
    return std::tuple(!hub->member, hub->stopping, hub->region != leaf.region, Hash(hub->uid, seed));
  };
  std::sort(ranked.begin(), ranked.end(), [&](const Node* a, const Node* b) { return order(a) < order(b); });
  // Only the first hub is taken from the leaf's zone, so that the two do not fail together.
  const auto near = std::find_if(ranked.begin(), ranked.end(), [&](const Node* hub) {
    return hub->member && !hub->stopping && hub->region == leaf.region && hub->zone == leaf.zone;
  });
  if (near != ranked.end()) {
    std::rotate(ranked.begin(), near, near + 1);
  }
  return ranked;
}

}  // namespace aurora::hubs
