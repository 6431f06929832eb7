// Merges old blocks, so that usage_sums.db does not grow with the number of nodes that a cluster has had. Source:
// docs/protocols/usage.md#folding. Thread: that of the blocks. Bounds: one call merges at most 32 days, and returns
// false if more are left. Errors: those of Blocks. Always: the sums of each day stay the same.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "controlplane/admin/usage/blocks.h"

namespace aurora::traffic {

// The blocks of a node that is no member are folded once its last request is this old.
inline constexpr int64_t kFoldAfterMs = 2 * kDayMs;
// The margin is for clocks that differ.
inline constexpr int64_t kCloseAfterMinMs = kClosedAgeMinMs + 5 * kDayMs;

// Merges the blocks of nodes that are long gone into one for each day.
absl::StatusOr<bool> FoldFormerNodes(Blocks& blocks, const NodeIds& members, int64_t now_ms);
// Merges the blocks of each day that is older than `after_ms`, and than kCloseAfterMinMs, into a closed one.
absl::StatusOr<bool> CloseOldDays(Blocks& blocks, const std::string& own_id, int64_t after_ms, int64_t now_ms);

}  // namespace aurora::traffic
