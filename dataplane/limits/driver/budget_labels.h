// BudgetLabels: names budgets for the metrics, which anyone who reaches their port can read.
// Source: docs/reference/limits.md. Pure. Thread: one. Time: one pass over all keys for each new snapshot.
// Always: no label names a person. Any path may be a person's unless it is a declared team, or a top-level path whose
// keys belong to no one person. The others are merged below the nearest of those, as in "path:/eng/*@month".
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/limits/driver/budget_watch.h"
#include "shared/base/string_map.h"

namespace aurora::limits {

class BudgetLabels {
 public:
  // Of budgets that get the same label, only the fullest one is returned. `uses` are those of `snapshot`.
  std::vector<BudgetUse> Apply(std::span<const BudgetUse> uses, const model::Snapshot& snapshot);

 private:
  void FindTopLevelTeams(const model::Snapshot& snapshot);
  std::string PublicPathOf(std::string_view path, const model::SharedLimits& limits) const;

  std::optional<std::pair<uint64_t, uint64_t>> position_;  // the epoch and seq of the snapshot that was read
  StringSet top_level_teams_;
};

}  // namespace aurora::limits
