// Reads the blocks of usage_sums.db (blocks.h), also through a read-only connection. Source: shared/schema/sums_db.h.
// Thread: that of the database. Errors: those of SQLite; DataLoss for a malformed header.
#pragma once

#include <cstdint>
#include <map>
#include <set>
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
// The blocks from this day on, by last id. Adds the nodes with blocks of their own to `nodes`. Folded blocks have only
// the spans of `nodes`: all spans would name every node that has left.
absl::StatusOr<std::vector<Block>> FindWithSpansOf(sqlite::Database& db, int64_t first_day, NodeIds* nodes);
// The rows of one node in the folded blocks from this day on.
absl::StatusOr<sums::Intervals> ReadFoldedRows(sqlite::Database& db, int64_t first_day, const std::string& node_id);
// The encoded cells. With `by_hour` those by hour, if the block still has them.
absl::StatusOr<std::string> ReadCells(sqlite::Database& db, const Block& block, bool by_hour);
// The encoded cells of this rollup, or the next finer ones that the block has.
absl::StatusOr<std::string> ReadRollup(sqlite::Database& db, const Block& block, sums::Rollup rollup);

// The table `rollup` has the shards of keys from this level on, where version 0.6.0 does not look.
inline constexpr int64_t kFirstShardLevel = 1000;
absl::StatusOr<bool> HasShardOfKey(sqlite::Database& db, const Block& block, std::string_view key);
// Encoded daily cells that include all those of this key.
absl::StatusOr<std::string> ReadCellsOfKey(sqlite::Database& db, const Block& block, std::string_view key);

}  // namespace aurora::traffic
