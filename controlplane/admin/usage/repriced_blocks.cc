#include "controlplane/admin/usage/repriced_blocks.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "controlplane/admin/usage/blocks.h"
#include "controlplane/admin/usage/usage_log.h"
#include "shared/base/status.h"

namespace aurora::traffic {
namespace {

constexpr std::array kPricedNumbers = {sums::kCostNanoUsd,
                                       sums::kUnpriced,
                                       sums::kPromptCacheGainNanoUsd,
                                       sums::kPromptCacheLossNanoUsd,
                                       sums::kEstimated,
                                       sums::kEstimatedCostNanoUsd};

struct RepricedRows {
  std::vector<schema::UsageRow> before;
  std::vector<schema::UsageRow> after;
};

// Returns the number of the rows that the block has.
size_t AddRowsOfBlock(const Block& block, std::span<const schema::UsageRow> rows, sums::Cells& cells) {
  Coverage coverage;
  AddSpans(block.header, &coverage);
  RowAdder adder({}, &cells);
  size_t added = 0;
  for (const schema::UsageRow& row : rows) {
    const auto node = coverage.find(row.node_id);
    if (row.id / kDayUs == block.day && node != coverage.end() && node->second.Contains(row.id)) {
      adder.Add(row);
      ++added;
    }
  }
  return added;
}

absl::Status RepriceBlock(Blocks& blocks, Block block, const RepricedRows& rows, int64_t now_ms) {
  sums::Cells before;
  sums::Cells after;
  if (AddRowsOfBlock(block, rows.before, before) == 0) {
    return absl::OkStatus();
  }
  AddRowsOfBlock(block, rows.after, after);

  AURORA_ASSIGN_OR_RETURN(const std::string stored, ReadCells(blocks.db(), block, /*by_hour=*/true));
  AURORA_ASSIGN_OR_RETURN(const sums::TimeUnit unit, sums::UnitOfEncoded(stored));
  sums::Cells cells({.unit = unit});
  AURORA_RETURN_IF_ERROR(cells.AddEncoded(stored));
  after.ForEach([&cells](const sums::Cell& cell, const sums::Sums& sums) {
    sums::Sums costs;
    for (const sums::Number number : kPricedNumbers) {
      costs.numbers[number] = sums[number];
    }
    costs.last_start_s = sums.last_start_s;
    cells.Add(cell, costs);
  });
  before.ForEach(
      [&cells](const sums::Cell& cell, const sums::Sums& sums) { cells.Subtract(cell, sums, kPricedNumbers); });

  block.header.set_priced_at_ms(std::max(now_ms, block.header.priced_at_ms() + 1));
  return blocks.Add(block.header, cells.Encode(), /*offered=*/true, now_ms);
}

}  // namespace

absl::Status RepriceBlocks(Blocks& blocks, std::span<const RepricedBatch> changes, int64_t now_ms) {
  std::map<int64_t, RepricedRows> by_day;
  std::set<std::string_view> nodes = {""};  // A folded block has no source.
  std::vector<schema::UsageRow> rows;
  for (const RepricedBatch& change : changes) {
    AURORA_RETURN_IF_ERROR(schema::DecodeUsageBatch(change.before, &rows));
    for (const schema::UsageRow& row : rows) {
      by_day[row.id / kDayUs].before.push_back(row);
      nodes.insert(row.node_id);
    }
    AURORA_RETURN_IF_ERROR(schema::DecodeUsageBatch(change.after, &rows));
    for (const schema::UsageRow& row : rows) {
      by_day[row.id / kDayUs].after.push_back(row);
    }
  }

  for (const auto& [day, of_day] : by_day) {
    AURORA_ASSIGN_OR_RETURN(std::vector<Block> held, FindBlocks(blocks.db(), "day = ?1", day));
    for (Block& block : held) {
      if (nodes.contains(block.source)) {
        AURORA_RETURN_IF_ERROR(RepriceBlock(blocks, std::move(block), of_day, now_ms));
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace aurora::traffic
