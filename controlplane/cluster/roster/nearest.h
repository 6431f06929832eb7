// Nearest: the node that serves requests instead of one that has not caught up yet. Thread: pure.
// Order: the same zone, then the same region, then any other. Among equals each node prefers another one, so that a
// cluster that restarts does not send everything to one of its nodes.
#pragma once

#include <string>

#include "controlplane/cluster/roster/health.h"

namespace aurora::roster {

// Null: no other node serves. Only nodes that live, serve and are not drained count.
// Within a region, those that are cordoned or not ready come last.
const NodeView* Nearest(const ClusterView& view);

}  // namespace aurora::roster
