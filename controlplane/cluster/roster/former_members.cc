#include "controlplane/cluster/roster/former_members.h"

#include <algorithm>
#include <functional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

namespace aurora::roster {
namespace {

Duration MemoryOf(const FormerMember& member) {
  if (member.removed) {
    return kSilentMemberMemory;
  }
  return member.leaf ? kFormerLeafMemory : kFormerHubMemory;
}

}  // namespace

void FormerMembers::Merge(const FormerMember& member) {
  FormerMember& known = entries_.try_emplace(member.node_id, member).first->second;
  const bool is_same_disk = member.uid == known.uid;
  const std::optional<bool> either = known.failed.has_value() ? known.failed : member.failed;
  if (member.since_ms > known.since_ms) {
    known = member;
  }
  if (is_same_disk && !known.failed.has_value()) {
    known.failed = either;
  }
}

void FormerMembers::Observe(int64_t wall_ms, const ClusterView& view, std::span<const RemovedNode> removed) {
  std::set<std::string_view> settled_uids;
  for (const NodeView& node : view.nodes) {
    const bool is_leaf = node.role == "leaf";
    if (!node.accepted && !is_leaf) {
      continue;
    }

    // Hundreds of leaves may fail at once, and the directory names those for as long as they may serve.
    if (node.status == Status::kLeft || (node.status == Status::kFailed && !is_leaf)) {
      FormerMember& entry = entries_[node.node_id];
      if (entry.uid != node.uid) {
        entry = {node.uid, node.node_id, node.gossip_addr, node.version, is_leaf, wall_ms};
      }
      entry.failed = node.status == Status::kFailed && node.role != "witness";  // A witness serves no requests.
    } else if (node.status == Status::kAlive) {
      entries_.erase(node.node_id);
      settled_uids.insert(node.uid);  // It may be back under another node id.
    }
  }
  std::map<std::string_view, int64_t> removed_ms;  // by uid
  for (const RemovedNode& node : removed) {
    removed_ms[node.uid] = node.at_ms;
  }

  std::erase_if(entries_, [&](const auto& entry) {
    const FormerMember& member = entry.second;
    const bool has_expired = !member.MayServe() && member.since_ms < wall_ms - MemoryOf(member).millis();

    // The removal of a silent node is among those of operators, so only a later one ends its entry.
    const auto removal = removed_ms.find(member.uid);
    const bool is_removed = removal != removed_ms.end() && (!member.removed || removal->second > member.since_ms);
    return has_expired || is_removed || settled_uids.contains(member.uid);
  });

  const auto has_left = [](const FormerMember& member) { return !member.MayServe() && !member.removed; };
  DropOldest(kFormerMembersMax, [&](const FormerMember& member) { return has_left(member) && !member.leaf; });
  DropOldest(kFormerMembersMax, [&](const FormerMember& member) { return has_left(member) && member.leaf; });
  DropOldest(kFailedMembersMax, &FormerMember::MayServe);
  DropOldest(kFailedMembersMax, &FormerMember::removed);
}

std::optional<FormerMember> FormerMembers::Take(const std::string& node_id) {
  auto entry = entries_.extract(node_id);
  return entry.empty() ? std::nullopt : std::optional(std::move(entry.mapped()));
}

void FormerMembers::DropOldest(size_t kept, const std::function<bool(const FormerMember&)>& counts) {
  std::vector<std::pair<int64_t, std::string>> by_age;
  for (const auto& [node_id, member] : entries_) {
    if (counts(member)) {
      by_age.emplace_back(member.since_ms, node_id);
    }
  }

  std::ranges::sort(by_age, std::greater());
  for (size_t i = kept; i < by_age.size(); ++i) {
    entries_.erase(by_age[i].second);
  }
}

}  // namespace aurora::roster
