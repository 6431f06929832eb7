#include "controlplane/cluster/hubs/role.h"

#include <algorithm>

#include "controlplane/cluster/hubs/plan.h"

namespace aurora::hubs {

bool Role::ShouldChange(Instant now, const Node& self, std::span<const Node> nodes, bool has_hub) {
  const auto any = [&](auto matches) { return std::any_of(nodes.begin(), nodes.end(), matches); };
  const Plan plan = MakePlan(nodes, self.member, enough_);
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
    at_once = wanted && plan.urgent.contains(self.uid) && MakePlan(nodes, false).urgent.contains(self.uid);
  } else {
    wanted = plan.demote.contains(self.uid);
    at_once = !self.member;  // no node depends on it yet
  }
  due_ = wanted ? std::min(due_, at_once ? now : now + kRoleDelay) : Instant::Never();
  if (now < due_) {
    return false;
  }
  due_ = Instant::Never();
  return true;
}

}  // namespace aurora::hubs
