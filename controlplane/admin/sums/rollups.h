// Rollups: coarser copies of daily cells, which a report reads instead if they have all that it needs.
// Source: docs/internals/usage-totals.md#rollups. Thread: pure functions.
// Always: a report from the rollup that is chosen here equals the one from the daily cells.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "controlplane/admin/sums/cells.h"

namespace aurora::sums {

// Of one block. The values are stored. Each can be computed from the one before it.
enum class Rollup : uint8_t { kNone, kByTeam, kWithoutPaths };
inline constexpr std::array kRollups = {Rollup::kByTeam, Rollup::kWithoutPaths};

Selection SelectionOf(Rollup rollup);
// The coarsest rollup that has all the names which a report selects or filters by.
Rollup CoarsestRollup(const Selection& selection, const Filter& filter);

// A large block is also stored in shards, each with the daily cells of some keys. The numbers are stored.
inline constexpr size_t kKeyShards = 64;
size_t ShardOfKey(std::string_view key);
// The encoded cells of each shard.
std::vector<std::string> SplitByKey(const Cells& daily);

// Of the blocks of a week, by month. The values are stored.
enum class WeeklyRollup : uint8_t { kByKey, kByPathAndModel };
inline constexpr std::array kWeeklyRollups = {WeeklyRollup::kByKey, WeeklyRollup::kByPathAndModel};

Selection SelectionOf(WeeklyRollup rollup);
// Empty if none has what the report needs, or if those of single blocks are smaller.
std::optional<WeeklyRollup> WeeklyRollupFor(const Selection& selection, const Filter& filter);

}  // namespace aurora::sums
