#include "controlplane/cluster/hubs/recent.h"

#include <algorithm>
#include <iterator>

namespace aurora::hubs {
namespace {

// Assigns each member, so that the strings keep their memory.
void Update(const Node& node, RecentNode& recent) {
  recent.uid = node.uid;
  recent.node_id = node.node_id;
  recent.gossip_addr = node.gossip_addr;
  recent.leaf = node.leaf;
  recent.serves_stale = node.leaf ? node.serves_stale : !node.witness;
  recent.left = false;
}

}  // namespace

void RecentNodes::Load(Instant now, std::span<const RecentNode> nodes) {
  for (const RecentNode& node : nodes) {
    entries_[node.node_id] = {node, now};
  }
}

void RecentNodes::Observe(Instant now, std::span<const Node> nodes, bool has_hub) {
  for (auto& [node_id, entry] : entries_) {
    entry.live = false;
  }

  auto next = entries_.begin();
  for (const Node& node : nodes) {
    if (!node.member) {
      continue;
    }
    // Nodes that are listed by their id need no search.
    const bool is_next = next != entries_.end() && next->first == node.node_id;
    const auto found = is_next ? next : entries_.try_emplace(node.node_id).first;
    Entry& entry = found->second;
    Update(node, entry.node);
    entry.seen = now;
    entry.live = true;
    next = std::next(found);
  }

  if (has_hub) {
    std::erase_if(entries_, [now](const auto& each) { return now - each.second.seen >= kRecentMemory; });
  }
}

void RecentNodes::OnLeft(std::string_view node_id, std::string_view uid) {
  if (const auto found = entries_.find(node_id); found != entries_.end() && found->second.node.uid == uid) {
    found->second.node.left = true;
  }
}

bool RecentNodes::KnowsHub() const {
  return std::ranges::any_of(entries_, [](const auto& each) { return !each.second.node.leaf; });
}

bool RecentNodes::SeesMostLeaves() const {
  size_t leaves = 0;
  size_t live = 0;
  for (const auto& [node_id, entry] : entries_) {
    if (entry.node.leaf && !entry.node.left) {
      ++leaves;
      live += entry.live ? 1U : 0U;
    }
  }
  return live * 2 > leaves;
}

std::vector<LostNode> RecentNodes::Lost() const {
  std::vector<LostNode> lost;
  for (const auto& [node_id, entry] : entries_) {
    if (const RecentNode& node = entry.node; !entry.live && !node.left && node.serves_stale) {
      const Leaf leaf{.uid = node.uid,
                      .node_id = node_id,
                      .gossip_addr = node.gossip_addr,
                      .serves_stale = true,
                      .hub = !node.leaf};
      lost.push_back({leaf, entry.seen});
    }
  }
  return lost;
}

std::vector<RecentNode> RecentNodes::All() const {
  std::vector<RecentNode> all;
  all.reserve(entries_.size());
  for (const auto& [node_id, entry] : entries_) {
    all.push_back(entry.node);
  }
  return all;
}

bool RecentNodes::Equals(std::span<const RecentNode> nodes) const {
  return std::ranges::equal(entries_, nodes,
                            [](const auto& each, const RecentNode& node) { return each.second.node == node; });
}

}  // namespace aurora::hubs
