#include "controlplane/cluster/roster/clones.h"

#include <algorithm>
#include <string_view>

#include "controlplane/cluster/roster/types.h"

namespace aurora::roster {

void Clones::OnRunning(Instant now, std::span<const RunningNode> nodes) {
  std::map<std::string_view, const RunningNode*> by_uid;
  for (const RunningNode& node : nodes) {
    const RunningNode& first = *by_uid.try_emplace(node.uid, &node).first->second;
    if (first.gossip_addr != node.gossip_addr) {
      NotePair(now, first, node);
    }
  }
}

void Clones::OnHello(Instant now, const RunningNode& node, uint64_t epoch) {
  std::erase_if(starts_, [now](const auto& entry) { return now - entry.second.at > kCloneMemory; });
  Starts& starts = starts_[node.uid];
  if (epoch == starts.epoch) {
    starts.at = now;
    return;
  }

  if (epoch == starts.previous_epoch) {
    NotePair(now, starts.node, node);
  }
  starts = {.node = node, .epoch = epoch, .previous_epoch = starts.epoch, .at = now};
}

void Clones::NotePair(Instant now, const RunningNode& a, const RunningNode& b) {
  std::erase_if(pairs_, [now](const auto& entry) { return now - entry.second.last > kCloneMemory; });

  // The order makes the text the same on every node.
  const std::string one = (a.node_id + " at " + a.gossip_addr).substr(0, kTextMax);
  const std::string other = (b.node_id + " at " + b.gossip_addr).substr(0, kTextMax);
  const std::string names = std::min(one, other) + " and " + std::max(one, other);
  if (pairs_.size() < kTrackedMax || pairs_.contains(names)) {
    pairs_.try_emplace(names, Period{now, now}).first->second.last = now;
  }
}

std::vector<std::string> Clones::Reasons(Instant now) const {
  std::vector<std::string> reasons;
  for (const auto& [names, seen] : pairs_) {
    if (seen.last - seen.first >= kCloneConfirmedAfter && now - seen.last <= kCloneMemory) {
      reasons.push_back(names +
                        " have the same node uid, so one runs on a cloned disk: stop the copy, wipe its state "
                        "directory, and start it with a cluster.node_id of its own");
    }
  }
  return reasons;
}

}  // namespace aurora::roster
