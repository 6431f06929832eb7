#include "controlplane/cluster/hubs/restore.h"

#include <algorithm>
#include <tuple>

#include "controlplane/cluster/hubs/role.h"

namespace aurora::hubs {

Restore::Restore(Instant now, Duration after) : after_(std::max(after, kRoleDelay)), had_hub_(now) {}

bool Restore::ShouldPromote(Instant now, const Node& self, std::span<const Node> nodes, const Facts& facts) {
  if (facts.has_hub) {
    had_hub_ = now;
  }
  lapsed_since_ = facts.claim_lapsed && !facts.has_hub ? std::min(lapsed_since_, now) : Instant::Never();

  const auto is_hub = [&facts](const Node& node) {
    return node.member && !node.leaf && !node.witness && !(node.suspect && facts.claim_lapsed);
  };
  const Duration overdue = lapsed_since_ <= now ? now - lapsed_since_ : now - had_hub_ - after_;
  if (overdue < Duration() || !facts.serves || !self.member || std::ranges::any_of(nodes, is_hub)) {
    return false;
  }
  if (facts.ordered) {
    return true;
  }
  const auto senior = std::ranges::count_if(nodes, [&self](const Node& node) {
    return node.member && node.leaf && !node.fixed && !node.stopping && node.serves_stale &&
           std::tie(node.started_ms, node.uid) < std::tie(self.started_ms, self.uid);
  });
  return !self.fixed && (facts.sees_most_leaves || facts.claim_lapsed) && overdue >= kRestoreTurn * senior;
}

// Several search, because gossip may still list some that have failed together with the hubs. They also do so while
// they have a hub, because the stream to a machine that has lost power outlasts kBootstrapWait.
bool SearchesSeeds(const Node& self, std::span<const Node> nodes) {
  const auto lower = std::ranges::count_if(
      nodes, [&self](const Node& node) { return node.member && node.leaf && node.node_id < self.node_id; });
  return self.member && static_cast<size_t>(lower) < kSeedSearchers;
}

}  // namespace aurora::hubs
