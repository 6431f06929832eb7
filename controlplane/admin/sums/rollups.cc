#include "controlplane/admin/sums/rollups.h"

#include <algorithm>
#include <functional>

namespace aurora::sums {

Selection SelectionOf(Rollup rollup) {
  Selection selection{.unit = TimeUnit::kDay};
  selection.names[kKey] = selection.names[kTags] = rollup == Rollup::kNone;
  selection.names[kPath] = rollup != Rollup::kWithoutPaths;
  selection.path_depth = rollup == Rollup::kByTeam ? 1 : 0;
  return selection;
}

Rollup CoarsestRollup(const Selection& selection, const Filter& filter) {
  const bool below_teams = (selection.names[kPath] && selection.path_depth != 1) ||
                           PathPrefix(filter.path, 1) != filter.path || !filter.person.empty();
  if (selection.names[kKey] || !filter.key.empty() || selection.names[kTags] || !filter.tag.empty() || below_teams) {
    return Rollup::kNone;
  }
  return selection.names[kPath] || (!filter.path.empty() && filter.path != "/") ? Rollup::kByTeam
                                                                                : Rollup::kWithoutPaths;
}

// This is FNV-1a, because the result is stored and so must not depend on a library.
size_t ShardOfKey(std::string_view key) {
  uint32_t hash = 2166136261;
  for (const char c : key) {
    hash = (hash ^ static_cast<unsigned char>(c)) * 16777619;
  }
  return (hash ^ hash >> 16) % kKeyShards;
}

std::vector<std::string> SplitByKey(const Cells& daily) {
  std::vector<Cells> shards(kKeyShards, Cells({.unit = TimeUnit::kDay}));
  daily.ForEach(
      [&shards](const Cell& cell, const Sums& sums) { shards[ShardOfKey(cell.names[kKey])].Add(cell, sums); });

  std::vector<std::string> encoded(kKeyShards);
  std::ranges::transform(shards, encoded.begin(), &Cells::Encode);
  return encoded;
}

Selection SelectionOf(WeeklyRollup rollup) {
  Selection selection{.unit = TimeUnit::kMonth, .names = {}, .by_failed = false};
  selection.names[kPath] = true;
  selection.names[rollup == WeeklyRollup::kByKey ? kKey : kModel] = true;
  return selection;
}

std::optional<WeeklyRollup> WeeklyRollupFor(const Selection& selection, const Filter& filter) {
  if (selection.unit < TimeUnit::kMonth || selection.by_failed || filter.only_failed || !filter.provider.empty() ||
      !filter.model.empty() || !filter.alias.empty() || CoarsestRollup(selection, filter) != Rollup::kNone) {
    return std::nullopt;
  }
  std::array<bool, kNames> needed = selection.names;
  needed[kKey] = needed[kKey] || !filter.key.empty();
  needed[kTags] = needed[kTags] || !filter.tag.empty();
  for (const WeeklyRollup rollup : kWeeklyRollups) {
    if (std::ranges::equal(needed, SelectionOf(rollup).names, std::less_equal())) {
      return rollup;
    }
  }
  return std::nullopt;
}

}  // namespace aurora::sums
