// Rebuilds the counters of daily limits and budgets from a node's usage rows after limits.db was lost.
// Source: docs/internals/budget-reconciliation.md#lost-counters. Thread: any; restoring requires the keeper.
// Errors: logged; nothing is rebuilt then. Always: counters that another node remembers stay as they are.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/limits/driver/unsaved_spending.h"
#include "dataplane/limits/ledger/keeper.h"

namespace aurora::limits {

struct LostCounters {
  Spending spent;                       // by this node, also of limits that may not exist
  std::vector<quota::LimitId> budgets;  // all that the policy has

  bool empty() const { return spent.empty() && budgets.empty(); }
};

// Reads all rows of requests that began before `until_us`. The result is empty if there are none.
LostCounters FindLostCounters(const std::string& traffic_path, const model::Snapshot& snapshot, int64_t until_us);
// Requires: the keeper has all that other nodes know. Returns false if they have the counters.
bool RestoreLostCounters(quota::Keeper& keeper, const quota::Moment& now, const LostCounters& lost);

}  // namespace aurora::limits
