#include "shared/policyfile/provisional.h"

#include <algorithm>

#include "aurora/v1/admin.pb.h"

namespace aurora::policyfile {

bool HasBudget(const v1::ListLimitsResponse& limits) {
  return std::any_of(limits.limits().begin(), limits.limits().end(),
                     [](const v1::LimitState& limit) { return limit.unit() == "micro_usd"; });
}

std::set<std::string> UnconfirmedMembers(const v1::ListNodesResponse& members) {
  std::set<std::string> ids;
  for (const v1::ClusterNode& node : members.nodes()) {
    const bool may_serve = node.role() != "guest" && node.role() != "witness" && node.status() != "left";
    if (may_serve && (node.status() != "alive" || node.data_plane() == "down")) {
      ids.insert(node.node_id());
    }
  }
  return ids;
}

std::string ProvisionalWarning(const std::string& node_id) {
  return "the spent amounts of budgets are provisional: they may lack usage until " + node_id + " is available";
}

}  // namespace aurora::policyfile
