#include "tests/controlplane/cluster/hubs/released_plan.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

namespace aurora::hubs::released {
namespace {

// A region keeps a further hub until it is this many nodes too small for it, so that roles do not flap.
constexpr size_t kShrinkMargin = 16;

struct Region {
  std::vector<const Node*> hubs;  // without witnesses; the most senior one first
  std::vector<const Node*> candidates;
  std::vector<const Node*> spare;  // hubs that may step down, the next one last
  size_t staying = 0;              // hubs that have not been chosen to step down
  size_t nodes = 0;
  size_t wanted = 0;     // hubs
  size_t tolerated = 0;  // at least `wanted`
};
using Regions = std::map<uint32_t, Region>;

struct Census {
  Regions regions;
  size_t hubs = 0;
  size_t eligible = 0;  // hubs, and leaves that may become hubs
  bool bootstrapped = false;
  bool legacy = false;
};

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

Census TakeCensus(std::span<const Node> nodes, bool members_only) {
  Census census;
  for (const Node& node : nodes) {
    if (node.stopping || (members_only && !node.member)) {
      continue;
    }
    const bool eligible = !node.leaf || !node.fixed;
    census.hubs += node.leaf ? 0U : 1U;
    census.eligible += eligible ? 1U : 0U;
    census.bootstrapped = census.bootstrapped || node.member;
    census.legacy = census.legacy || node.legacy;
    if (!node.witness) {
      Region& region = census.regions[node.region];
      ++region.nodes;
      if (eligible) {
        (node.leaf ? region.candidates : region.hubs).push_back(&node);
      }
    }
  }
  std::erase_if(census.regions,
                [](const auto& each) { return each.second.hubs.empty() && each.second.candidates.empty(); });
  return census;
}

// Hands out the kHubsMax places in rounds, so that small regions get theirs before large ones get more. With more than
// kHubsMax regions no leaf is promoted, and any region may lose its hub.
void SetWanted(Regions& regions) {
  const size_t base = std::min(kHubsPerRegion, kHubsMax / std::max<size_t>(regions.size(), 1));
  size_t free = base < kHubsPerRegion ? 0 : kHubsMax - base * regions.size();
  for (auto& [hash, region] : regions) {
    std::sort(region.hubs.begin(), region.hubs.end(), IsSenior);
    region.wanted = base;
    region.tolerated = kHubsPerRegion + (region.nodes + kShrinkMargin) / kNodesPerFurtherHub;
  }
  for (size_t round = 1; round <= kHubsMax; ++round) {
    for (auto& [hash, region] : regions) {
      if (free > 0 && region.nodes >= round * kNodesPerFurtherHub) {
        ++region.wanted;
        --free;
      }
    }
  }
}

void Promote(Census& census, Plan& plan) {
  for (auto& [hash, region] : census.regions) {
    const bool urgent = region.hubs.size() <= 1;
    while (region.hubs.size() < std::max<size_t>(region.wanted, census.hubs < kHubsPerRegion ? 1 : 0) &&
           !region.candidates.empty()) {
      const Node* const node = region.hubs.emplace_back(TakeCandidate(region));
      plan.promote.insert(node->uid);
      if (urgent) {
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

void Demote(Census& census, size_t enough, Plan& plan) {
  for (auto& [hash, region] : census.regions) {
    FindSpare(region, plan);
  }
  bool member_steps_down = false;
  for (; census.hubs > kHubsMax; --census.hubs) {
    const Node* const hub = TakeSurplus(census.regions, &Region::wanted);
    if (hub == nullptr) {
      break;
    }
    plan.demote.insert(hub->uid);
    member_steps_down = member_steps_down || hub->member;
  }
  // Bootstrap may need all hubs, and no leaf attaches beside an older version.
  if (!census.bootstrapped || census.legacy) {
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
  SetWanted(census.regions);
  Plan plan;
  Promote(census, plan);
  Demote(census, enough, plan);
  return plan;
}

bool Role::ShouldChange(Instant now, const Node& self, std::span<const Node> nodes, bool has_hub) {
  const auto any = [&](auto matches) { return std::any_of(nodes.begin(), nodes.end(), matches); };
  const Plan plan = released::MakePlan(nodes, self.member, enough_);
  bool wanted = false;
  bool at_once = false;
  // A member needs a leaf to read from, because a hub that is the only member counts as caught up.
  const auto is_source = [&](const Node& n) { return n.member && n.leaf && !n.suspect && n.uid != self.uid; };
  const bool is_new = !self.member || (self.empty && any(is_source));
  if (self.leaf && is_new && !self.fixed && !any([](const Node& n) { return !n.leaf && !n.witness; })) {
    // The hubs for which it stepped down have failed before it had policy. It is like a node that starts now.
    wanted = at_once = true;
  } else if (self.leaf) {
    const bool bootstraps = !any([](const Node& node) { return node.member; });
    // In a partition the stream to a hub times out later than gossip gives the hub up.
    const bool sees_hub = any([](const Node& n) { return n.member && !n.leaf && !n.witness && !n.suspect; });
    wanted = plan.promote.contains(self.uid) && (bootstraps || (self.member && has_hub && sees_hub));
    // At bootstrap the hubs are there, but gossip may not report yet that they have joined.
    at_once = wanted && plan.urgent.contains(self.uid) && released::MakePlan(nodes, false).urgent.contains(self.uid);
  } else {
    // An older member would go on waiting for a hub that has stepped down.
    const bool mixed = self.member && any([](const Node& node) { return node.member && node.legacy; });
    wanted = plan.demote.contains(self.uid) && !mixed;
    at_once = !self.member;  // no node depends on it yet
  }
  due_ = wanted ? std::min(due_, at_once ? now : now + kRoleDelay) : Instant::Never();
  if (now < due_) {
    return false;
  }
  due_ = Instant::Never();
  return true;
}

}  // namespace aurora::hubs::released
