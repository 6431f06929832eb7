#include "controlplane/cluster/roster/nearest.h"

#include <algorithm>
#include <functional>
#include <tuple>

namespace aurora::roster {

const NodeView* Nearest(const ClusterView& view) {
  const auto self = std::find_if(view.nodes.begin(), view.nodes.end(), [](const NodeView& node) { return node.self; });
  if (self == view.nodes.end()) {
    return nullptr;
  }
  const auto order = [&](const NodeView& node) {
    const bool region = node.region == self->region;
    return std::tuple(!region, node.cordoned || node.unready, !(region && node.zone == self->zone),
                      std::hash<std::string>()(self->node_id + "/" + node.node_id));
  };
  const NodeView* best = nullptr;
  for (const NodeView& node : view.nodes) {
    const bool serves = !node.self && !node.guest && node.role != "witness" && node.status == Status::kAlive &&
                        node.data_plane == "up" && !node.drained;
    if (serves && (best == nullptr || order(node) < order(*best))) {
      best = &node;
    }
  }

  // A cordoned node can serve a request itself, which is better than a doubtful peer or another region.
  if (self->cordoned && best != nullptr && (best->cordoned || best->unready || best->region != self->region)) {
    return nullptr;
  }
  return best;
}

}  // namespace aurora::roster
