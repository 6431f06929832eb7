#include "controlplane/cluster/hubs/plan.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "controlplane/cluster/hubs/shares.h"

namespace aurora::hubs {
namespace {

// Beyond this many hubs the mesh is close to rejecting one, so the excess does not wait for its turn to step down.
constexpr size_t kPacedHubsMax = kMeshMax - 4;

struct Region {
  RegionCount count;
  std::vector<const Node*> hubs;   // without witnesses; the most senior one first
  std::vector<const Node*> spare;  // hubs that may step down, the next one last
  size_t staying = 0;              // hubs that have not been chosen to step down
  size_t wanted = 0;               // hubs
  size_t tolerated = 0;            // hubs that stay while no other region needs their places
};
using Regions = std::map<uint32_t, Region>;

struct Census {
  std::span<const Node> nodes;
  bool members_only = false;
  Regions regions = {};
  size_t hubs = 0;
  size_t witnesses = 0;  // those among `hubs`
  size_t eligible = 0;   // hubs, and leaves that may become hubs
  bool bootstrapped = false;

  bool Counts(const Node& node) const { return !node.stopping && (node.member || !members_only); }
  bool DividesAmongMany() const { return regions.size() > kFewRegions; }
};

bool IsSenior(const Node* a, const Node* b) {
  const auto order = [](const Node* node) {
    return std::tuple(!node->fixed, !node->member, node->started_ms, std::string_view(node->uid));
  };
  return order(a) < order(b);
}

bool IsEligible(const Node& node) {
  return !node.leaf || !node.fixed;
}

void AddToRegion(const Node& node, Region& region) {
  ++region.count.nodes;
  region.count.eligible += IsEligible(node) ? 1U : 0U;
  if (!node.leaf) {
    region.hubs.push_back(&node);
    region.count.held += node.member ? 1U : 0U;
    region.count.fixed += node.fixed ? 1U : 0U;
  }
}

Census TakeCensus(std::span<const Node> nodes, bool members_only) {
  Census census{.nodes = nodes, .members_only = members_only};
  for (const Node& node : nodes) {
    if (!census.Counts(node)) {
      continue;
    }
    census.hubs += node.leaf ? 0U : 1U;
    census.bootstrapped = census.bootstrapped || node.member;
    if (IsEligible(node)) {
      ++census.eligible;
    }
    if (!node.witness) {
      AddToRegion(node, census.regions[node.region]);
    } else if (!node.leaf) {
      ++census.witnesses;
    }
  }
  std::erase_if(census.regions, [](const auto& each) { return each.second.count.eligible == 0; });
  return census;
}

void SetWanted(Census& census) {
  std::vector<RegionCount> counts;
  counts.reserve(census.regions.size());
  for (const auto& [hash, region] : census.regions) {
    counts.push_back(region.count);
  }
  const std::vector<size_t> shares = SharesBySize(counts, census.witnesses);

  auto share = shares.begin();
  for (auto& [hash, region] : census.regions) {
    std::sort(region.hubs.begin(), region.hubs.end(), IsSenior);
    region.wanted = *share++;
    // A newcomer that stayed a hub within the margin would step down as soon as the region loses a node.
    region.tolerated = std::min(ToleratedHubs(region.count.nodes), std::max(region.wanted, region.count.held));
  }
}

// A zone without a hub comes first, then the node that has run longest. The region must have an eligible leaf left.
const Node* BestCandidate(const Census& census, uint32_t hash, const Region& region) {
  const Node* best = nullptr;
  bool best_is_covered = false;
  for (const Node& node : census.nodes) {
    const bool is_candidate = node.region == hash && node.leaf && IsEligible(node) && !node.witness;
    if (!is_candidate || !census.Counts(node) || std::ranges::find(region.hubs, &node) != region.hubs.end()) {
      continue;
    }
    const bool is_covered = std::ranges::any_of(region.hubs, [&](const Node* hub) { return hub->zone == node.zone; });
    if (best == nullptr || (is_covered != best_is_covered ? best_is_covered : IsSenior(&node, best))) {
      best = &node;
      best_is_covered = is_covered;
    }
  }
  return best;
}

// Returns the number of hubs up to which the region promotes leaves without the delay.
size_t UrgentHubs(const Census& census, const Region& region) {
  if (!census.DividesAmongMany()) {
    return region.hubs.size() <= 1 ? kHubsMax : 0;
  }

  // Among many regions only the first hub is urgent, because a share also grows when gossip briefly loses the nodes of
  // another region. Among more regions than hubs, that holds for the first hub too.
  const bool has_own_place = census.regions.size() <= kHubsMax || census.hubs < kHubsPerRegion;
  return has_own_place ? 1 : 0;
}

void Promote(Census& census, Plan& plan) {
  for (auto& [hash, region] : census.regions) {
    const size_t urgent = UrgentHubs(census, region);
    while (region.hubs.size() < std::max<size_t>(region.wanted, census.hubs < kHubsPerRegion ? 1 : 0) &&
           region.hubs.size() < region.count.eligible) {
      const Node* const node = region.hubs.emplace_back(BestCandidate(census, hash, region));
      plan.promote.insert(node->uid);
      if (region.hubs.size() <= urgent) {
        plan.urgent.insert(node->uid);
      }
      ++census.hubs;
    }
  }
}

// Newcomers step down first, then a hub whose zone has a more senior one, then the youngest.
void FindSpare(Region& region, const Plan& plan) {
  std::set<uint32_t> zones;
  std::vector<const Node*> repeated;
  for (const Node* hub : region.hubs) {
    const bool new_zone = zones.insert(hub->zone).second;
    if (!hub->fixed && !plan.promote.contains(hub->uid)) {
      (new_zone ? region.spare : repeated).push_back(hub);
    }
  }
  region.spare.insert(region.spare.end(), repeated.begin(), repeated.end());
  std::stable_partition(region.spare.begin(), region.spare.end(), [](const Node* hub) { return hub->member; });
  region.staying = region.hubs.size();
}

// Takes a hub from the region that has the most, among those with more than `keep`. Null: no region can spare one.
const Node* TakeSurplus(Regions& regions, size_t Region::* keep) {
  const auto order = [](const Region* r) { return std::pair(!r->spare.back()->member, r->staying); };
  Region* most = nullptr;
  for (auto& [hash, region] : regions) {
    if (region.staying > region.*keep && !region.spare.empty() && (most == nullptr || order(&region) > order(most))) {
      most = &region;
    }
  }
  if (most == nullptr) {
    return nullptr;
  }
  const Node* const taken = most->spare.back();
  most->spare.pop_back();
  --most->staying;
  return taken;
}

void DemoteNewcomers(const Region& region, size_t enough, Plan& plan) {
  size_t kept = 0;
  std::set<uint32_t> zones;
  for (const Node* hub : region.hubs) {
    const bool new_zone = zones.insert(hub->zone).second;
    if (hub->member || hub->fixed || new_zone || kept < std::max(enough, region.wanted)) {
      ++kept;
    } else {
      plan.demote.insert(hub->uid);
    }
  }
}

// The plan can take several hubs from one region, whose leaves would lose both of theirs.
bool IsPaced(const Census& census) {
  const auto is_large = [](const auto& each) { return each.second.count.nodes > kHubsPerRegion * kNodesPerNeededHub; };
  return census.DividesAmongMany() || std::ranges::any_of(census.regions, is_large);
}

// Takes the hubs beyond kHubsMax from the regions that exceed their share. Returns true if a member steps down.
bool DemoteExcess(Census& census, Plan& plan) {
  const bool is_paced = IsPaced(census);
  bool member_steps_down = false;
  for (; census.hubs > kHubsMax; --census.hubs) {
    const bool others_wait = is_paced && member_steps_down && census.hubs <= kPacedHubsMax;
    const Node* const hub = others_wait ? nullptr : TakeSurplus(census.regions, &Region::wanted);
    if (hub == nullptr) {
      break;
    }
    plan.demote.insert(hub->uid);
    member_steps_down = member_steps_down || hub->member;
  }
  return member_steps_down;
}

void Demote(Census& census, size_t enough, Plan& plan) {
  for (auto& [hash, region] : census.regions) {
    FindSpare(region, plan);
  }
  bool member_steps_down = DemoteExcess(census, plan);
  // Bootstrap may need all hubs.
  if (!census.bootstrapped) {
    return;
  }
  if (census.eligible <= kHubsMax) {
    for (const auto& [hash, region] : census.regions) {
      DemoteNewcomers(region, enough, plan);
    }
    return;
  }
  // One member at a time, so that every leaf keeps one of its two hubs.
  while (!member_steps_down) {
    const Node* const hub = TakeSurplus(census.regions, &Region::tolerated);
    if (hub == nullptr) {
      break;
    }
    plan.demote.insert(hub->uid);
    member_steps_down = hub->member;
  }
}

}  // namespace

Plan MakePlan(std::span<const Node> nodes, bool members_only, size_t enough) {
  Census census = TakeCensus(nodes, members_only);
  SetWanted(census);
  Plan plan;
  Promote(census, plan);
  Demote(census, enough, plan);
  return plan;
}

}  // namespace aurora::hubs
