// Blocks: the usage sums in usage_sums.db. A block sums the rows of known spans of the nodes' logs that ended on one
// day. Source: docs/protocols/usage.md; shared/schema/sums_db.h. Thread: one at a time. Errors: those of SQLite;
// DataLoss for a malformed block. Always: the blocks of a day do not overlap, so no row counts twice.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "aurora/v1/sums.pb.h"
#include "controlplane/admin/sums/cells.h"
#include "controlplane/admin/sums/intervals.h"
#include "controlplane/admin/sums/rollups.h"
#include "shared/sqlite/database.h"

namespace aurora::traffic {

inline constexpr int64_t kSecondUs = 1'000'000;
inline constexpr int64_t kHourUs = sums::kHourS * kSecondUs;
inline constexpr int64_t kDayUs = sums::kDayS * kSecondUs;
inline constexpr int64_t kHourMs = kHourUs / 1000;
inline constexpr int64_t kDayMs = kDayUs / 1000;
// The blocks of a node that is no member are folded once its last request is this old.
inline constexpr int64_t kFoldAfterMs = 2 * kDayMs;

using Coverage = std::map<std::string, sums::Intervals, std::less<>>;  // by node id
using NodeIds = std::set<std::string, std::less<>>;

void AddSpans(const v1::UsageBlockHeader& header, Coverage* coverage);
void SetSpans(const Coverage& coverage, v1::UsageBlockHeader* header);

struct Block {
  int64_t id = 0;
  int64_t day = 0;     // since 1970
  std::string source;  // "": it is folded
  int64_t last_id = 0;
  int64_t stored_ms = 0;
  int64_t seq = 0;  // its place in this node's feed; 0: it is not offered yet
  v1::UsageBlockHeader header;
};

// The blocks that a condition of SQL selects, which may end in ORDER BY. It has the parameters ?1 and, if needed, ?2.
absl::StatusOr<std::vector<Block>> FindBlocks(sqlite::Database& db, std::string_view where, int64_t number,
                                              const std::string* text = nullptr);
// The encoded cells. With `by_hour` those by hour, if the block still has them.
absl::StatusOr<std::string> ReadCells(sqlite::Database& db, const Block& block, bool by_hour);
// The encoded cells of this rollup, or the next finer ones that the block has.
absl::StatusOr<std::string> ReadRollup(sqlite::Database& db, const Block& block, sums::Rollup rollup);

class Blocks {
 public:
  static absl::StatusOr<Blocks> Open(const std::string& path);

  // Whether Add would take a block with this header.
  absl::StatusOr<bool> Wants(const v1::UsageBlockHeader& header, int64_t now_ms);
  // Stores the block in place of those that it overlaps, if it supersedes them. Otherwise does nothing. With `offered`
  // it enters the feed at once.
  absl::Status Add(const v1::UsageBlockHeader& header, std::string_view cells, bool offered, int64_t now_ms);
  // Replaces blocks of one day by their sum.
  absl::Status Merge(std::span<const Block> parts, bool folded, int64_t now_ms);
  absl::Status Remove(const Block& block);
  // Gives the blocks of a node another id. Only for blocks that no other node has.
  absl::Status Rename(const std::string& from, const std::string& to);
  // Adds the blocks that were stored until this time to the feed.
  absl::Status Offer(int64_t stored_until_ms);

  // Merges the blocks of nodes that are long gone into one for each day. False: more days are left.
  absl::StatusOr<bool> Fold(const NodeIds& members, int64_t now_ms);
  // The last folded row of each node. Valid until a block is stored.
  using FoldedIds = std::map<std::string, int64_t>;
  absl::StatusOr<const FoldedIds*> LastFoldedIds();
  // Deletes the days before `days_since_ms`, and the hours of those before `hours_since_ms`.
  absl::Status Prune(int64_t days_since_ms, int64_t hours_since_ms);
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
  absl::Status OfferOne(int64_t id);
  absl::StatusOr<NodeIds> Departed(const NodeIds& members, int64_t now_ms);

  sqlite::Database db_;
  std::optional<FoldedIds> folded_ids_;  // computed when needed
};

}  // namespace aurora::traffic
