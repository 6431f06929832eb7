#include "controlplane/cluster/hubs/capacity.h"

#include <algorithm>

namespace aurora::hubs {
namespace {

struct HubLoad {
  size_t hubs = 0;
  size_t leaves = 0;

  // Each leaf takes a place on two hubs. A single hub gives each leaf one.
  size_t room() const { return std::max<size_t>(hubs, 2) * kLeavesPerHubMax / 2; }
  bool is_exceeded() const { return hubs > 0 && leaves > room(); }
};

std::string OverloadText(const std::string& subject, const HubLoad& load) {
  return subject + " has " + std::to_string(load.leaves) + " leaves, but its hubs can take " +
         std::to_string(load.room()) +
         ", so some leaves have a distant hub, only one, or none: add nodes with cluster.hub = always";
}

}  // namespace

std::vector<std::string> CapacityWarnings(std::span<const Node> nodes, const std::map<uint32_t, std::string>& names) {
  std::map<uint32_t, HubLoad> regions;
  HubLoad all;
  for (const Node& node : nodes) {
    const bool takes_leaves = !node.leaf && node.member && !node.witness;
    for (HubLoad* load : {&regions[node.region], &all}) {
      load->hubs += takes_leaves ? 1 : 0;
      load->leaves += node.leaf ? 1 : 0;
    }
  }

  std::vector<std::string> warnings;
  for (const auto& [region, load] : regions) {
    if (load.is_exceeded()) {
      const auto name = names.find(region);
      const bool is_named = name != names.end() && !name->second.empty();
      warnings.push_back(OverloadText(is_named ? "the region " + name->second : "the default region", load));
    }
  }

  // The leaves of a region without hubs use those of the others.
  if (warnings.empty() && all.is_exceeded()) {
    warnings.push_back(OverloadText("the cluster", all));
  }
  return warnings;
}

}  // namespace aurora::hubs
