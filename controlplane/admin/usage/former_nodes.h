// Thousands of nodes may have left since blocks were last folded. A query names only the latest of them, so that its
// size does not depend on how many have come and gone. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "controlplane/admin/usage/blocks.h"

namespace aurora::traffic {

inline constexpr size_t kFormerNodesAskedMax = 32;
inline constexpr size_t kFormerNodesListedMax = 8;
// The list of members is renewed less often than blocks arrive, so a node with such a recent row may be a new member.
inline constexpr int64_t kMayBeMemberMs = 120'000;

// The `count` nodes with the latest rows among those that are no members.
inline NodeIds LatestFormerNodes(const Coverage& coverage, const NodeIds& members, size_t count) {
  std::vector<std::pair<int64_t, std::string>> former;
  for (const auto& [node_id, ids] : coverage) {
    if (!members.contains(node_id) && !ids.all().empty()) {
      former.emplace_back(ids.all().back().last, node_id);
    }
  }
  std::ranges::sort(former, std::greater());
  former.resize(std::min(count, former.size()));
  NodeIds latest;
  for (auto& [last_id, node_id] : former) {
    latest.insert(std::move(node_id));
  }
  return latest;
}

}  // namespace aurora::traffic
