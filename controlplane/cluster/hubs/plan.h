// Plan: which nodes should change their role, and which hubs a leaf prefers. Source: docs/internals/hubs.md#roles.
// Thread: pure functions. Bounds: a pass over the nodes, one more for each promotion, and a sort of the hubs.
// Errors: none.
// Always: the result does not depend on the order of the nodes, so nodes with the same view agree without a message.
#pragma once

#include <functional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "controlplane/cluster/hubs/node.h"

namespace aurora::hubs {

struct Plan {
  std::set<std::string, std::less<>> promote;  // uids
  std::set<std::string, std::less<>> urgent;   // those of `promote` that must not wait, because their region lacks hubs
  std::set<std::string, std::less<>> demote;
};

// Each region gets kHubsPerRegion hubs and one more for each kNodesPerFurtherHub nodes, or its share of kHubsMax
// (shares.h).
// Further hubs stay while the mesh has room for all nodes that may be hubs; otherwise they step down one at a time.
// A newcomer becomes a leaf if its region has `enough` hubs, one of them in its zone.
// With `members_only`, nodes that have not joined are ignored: a stranger must not change the role of a member.
// Leaves of a zone without a hub are promoted first, then the oldest. The youngest hub steps down first, and the only
// one of a zone last. Voters, witnesses and nodes with cluster.hub = always never do.
Plan MakePlan(std::span<const Node> nodes, bool members_only, size_t enough = kHubsMax);

// The hubs to which `leaf` may attach, the best one first: those of its region, then those that have places
// to spare, then the rest. The results point into `nodes`.
std::vector<const Node*> RankHubs(const Node& leaf, std::span<const Node> nodes);

}  // namespace aurora::hubs
