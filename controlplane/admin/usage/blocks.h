// Blocks: the usage sums in usage_sums.db. A block sums the rows of known spans of the nodes' logs that ended on one
// day. Source: docs/internals/usage-totals.md; shared/schema/sums_db.h. Thread: one at a time. Errors: those of SQLite;
// DataLoss for a malformed block. Always: the blocks of a day do not overlap, so no row counts twice.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "aurora/v1/sums.pb.h"
#include "controlplane/admin/sums/cells.h"
#include "controlplane/admin/sums/intervals.h"
#include "controlplane/admin/usage/block_reads.h"
#include "shared/sqlite/database.h"

namespace aurora::traffic {

// The blocks of a node that is no member are folded once its last request is this old.
inline constexpr int64_t kFoldAfterMs = 2 * kDayMs;

// The first and the last day of a month keep their hours for so much longer, for months that begin in a time zone.
inline constexpr int64_t kMonthEdgeDays = 100;

// Empty if no node would write this header.
std::optional<Block> BlockOf(const v1::UsageBlockHeader& header, int64_t now_ms);
// Whether a holder of these blocks of the same day takes this one. If so, `replaced` has those that it overlaps.
bool Supersedes(const Block& block, std::vector<Block> held, std::vector<Block>* replaced);

class Blocks {
 public:
  static absl::StatusOr<Blocks> Open(const std::string& path);

  // Whether Add would take a block with this header.
  absl::StatusOr<bool> Wants(const v1::UsageBlockHeader& header, int64_t now_ms);
  // Stores the block in place of those that it overlaps, if it supersedes them. Otherwise does nothing. With `offered`
  // it enters the feed at once.
  absl::Status Add(const v1::UsageBlockHeader& header, std::string_view cells, bool offered, int64_t now_ms);
  // Call this for a block that is not wanted. Its holder may have divided the same rows differently, so that none of
  // the blocks here can replace it. Their sum can, so this merges the adjacent ones that it overlaps.
  absl::Status MergeAcross(const v1::UsageBlockHeader& rejected, int64_t now_ms);
  // Replaces blocks of one day by their sum.
  absl::Status Merge(std::span<const Block> parts, bool folded, int64_t now_ms);
  absl::Status Remove(const Block& block);
  // Gives the blocks of a node another id. Only for blocks that no other node has.
  absl::Status Rename(const std::string& from, const std::string& to);
  // Adds the blocks that were stored until this time to the feed.
  absl::Status Offer(int64_t stored_until_ms);

  // Merges the blocks of nodes that are long gone into one for each day. False: more days are left.
  absl::StatusOr<bool> Fold(const NodeIds& members, int64_t now_ms);
  // The rows of a node that are in folded blocks. The result is cached until they change.
  absl::StatusOr<sums::Intervals> FoldedRows(const std::string& node_id);
  // Drops the cached results of all other nodes.
  void CacheOnly(const NodeIds& members);
  // Deletes the days before `days_since_ms`, and the hours of those before `hours_since_ms`.
  absl::Status Prune(int64_t days_since_ms, int64_t hours_since_ms);
  // Returns the time from which retention counts back. It gains at most `step_ms` in a call, so that a clock that is
  // far ahead deletes little.
  absl::StatusOr<int64_t> AdvanceRetention(int64_t now_ms, int64_t step_ms);
  // The earliest day that is kept.
  absl::StatusOr<int64_t> FirstDay() { return Number("first_day"); }

  // Values of the table meta; 0 or "" if they are not set.
  absl::StatusOr<int64_t> Number(std::string_view name);
  absl::StatusOr<std::string> Text(std::string_view name);
  absl::Status Set(std::string_view name, const std::string& value);
  absl::Status Set(std::string_view name, int64_t value) { return Set(name, std::to_string(value)); }

  sqlite::Database& db() { return db_; }

 private:
  explicit Blocks(sqlite::Database db) : db_(std::move(db)) {}
  // False: the block is not taken. Otherwise `replaced` has those that it overlaps.
  absl::StatusOr<bool> Judge(const Block& block, std::vector<Block>* replaced);
  absl::Status Store(const Block& block, std::string_view cells, bool offered, std::span<const Block> replaced);
  void Uncache(const Block& changed);
  absl::Status OfferOne(int64_t id);
  absl::StatusOr<NodeIds> Departed(const NodeIds& members, int64_t now_ms);

  sqlite::Database db_;
  Coverage folded_rows_;  // the cache of FoldedRows
};

}  // namespace aurora::traffic
