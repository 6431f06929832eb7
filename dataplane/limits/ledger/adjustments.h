// Adjustments: the cells of a budget that no node has spent. Each is a number that only grows and is stored in its
// version, so that every path which keeps the newer cell keeps the maximum.
// Source: docs/internals/budget-reconciliation.md. Thread: stateless. Units: micro-USD. Always: they are never folded.
#pragma once

#include <algorithm>
#include <cstdint>

#include "dataplane/limits/ledger/types.h"

namespace aurora::quota {

// Their owners are even, and those of leaves' shares are odd.
inline constexpr NodeId kBase = kFolded + 2;       // usage that no node has counted for the budget
inline constexpr NodeId kReduction = kFolded + 4;  // what repricing has taken off
inline constexpr NodeId kExempt = kFolded + 6;     // usage to which budgets did not apply; it is not spent
inline constexpr NodeId kRefunded = kFolded + 8;   // what leaves have refunded

inline constexpr uint64_t kAdjustmentVersion = uint64_t{1} << 62;

constexpr bool IsAdjustment(NodeId owner) {
  return owner == kBase || owner == kReduction || owner == kExempt || owner == kRefunded;
}

constexpr int64_t AdjustmentIn(uint64_t version) {
  return static_cast<int64_t>(
      std::min<uint64_t>(std::max(version, kAdjustmentVersion) - kAdjustmentVersion, kUnitsMax));
}

// What the cell adds to the spent amount. Frames and files have 0 instead of a negative number.
constexpr int64_t UnitsOfAdjustment(NodeId owner, uint64_t version) {
  if (owner == kReduction || owner == kRefunded) {
    return -AdjustmentIn(version);
  }
  return owner == kBase ? AdjustmentIn(version) : 0;
}

// Of one calendar limit in the current period.
struct Balance {
  uint32_t period = 0;
  bool known = false;     // it has a cell
  bool has_base = false;  // even one of 0
  int64_t counted = 0;    // by all nodes, with the estimates of running requests, and less `refunded`
  int64_t refunded = 0;
  int64_t base = 0;
  int64_t reduction = 0;
  int64_t exempt = 0;

  int64_t spent() const { return counted + base - reduction; }
};

}  // namespace aurora::quota
