#include "controlplane/cluster/roster/ready_nodes.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

namespace aurora::roster {

bool IsReady(const NodeView& node) {
  const bool may_serve = !node.guest && node.role != "witness";
  return may_serve && node.status == Status::kAlive && node.data_plane == "up" && !node.unready;
}

bool HasSubstitute(std::span<const ReadyNode> ready, std::string_view node_id, std::optional<std::string_view> region) {
  return std::ranges::any_of(ready, [&](const ReadyNode& node) {
    const bool in_scope = !region.has_value() || node.region == *region;
    return in_scope && node.node_id != node_id && !node.cordoned;
  });
}

std::vector<ReadyNode> SampleByRegion(std::vector<ReadyNode> ready) {
  std::ranges::sort(ready, {}, [](const ReadyNode& node) { return std::tie(node.cordoned, node.node_id); });

  std::map<std::string, int> counts;
  std::vector<ReadyNode> sample;
  for (ReadyNode& node : ready) {
    if (++counts[node.region] <= 2) {
      sample.push_back(std::move(node));
    }
  }
  return sample;
}

std::vector<std::string> CordonWarnings(const ClusterView& view) {
  std::vector<std::string> warnings;
  for (const NodeView& node : view.nodes) {
    if (node.cordoned && IsReady(node)) {
      warnings.push_back(node.node_id + " is cordoned, but takes traffic until it sees another healthy node");
    } else if (node.cordoned) {
      warnings.push_back(node.node_id + " is cordoned: it takes no traffic until `aurora-ctl nodes uncordon " +
                         node.node_id + "` or a restart");
    }
  }
  return warnings;
}

}  // namespace aurora::roster
