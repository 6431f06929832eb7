#include "controlplane/admin/usage/own_sums.h"

#include <algorithm>
#include <span>
#include <vector>

#include "shared/base/status.h"
#include "shared/schema/usage_runs.h"

namespace aurora::traffic {
namespace {

// Narrows the gap to the rows of its first run of the data plane. The ids between two runs belong to no block of this
// node, because other nodes may have rows there that this disk has lost.
absl::StatusOr<sums::Interval> FirstRunIn(UsageLog& log, sums::Interval gap) {
  AURORA_ASSIGN_OR_RETURN(const int64_t first_id, log.FirstId(gap));
  if (first_id == 0) {
    return sums::Interval{gap.after, gap.after};
  }

  AURORA_ASSIGN_OR_RETURN(const int64_t begins, schema::NextUsageRun(*log.db(), gap.after));
  AURORA_ASSIGN_OR_RETURN(const int64_t next_run, schema::NextUsageRun(*log.db(), first_id));
  return sums::Interval{begins <= first_id ? first_id - 1 : gap.after, std::min(gap.last, next_run - 1)};
}

bool MayMerge(const Block& earlier, const Block& later, const OwnState& own) {
  // The last block of a run stays apart, so that a longer copy of it can replace it.
  const bool adjacent = earlier.last_id >= later.header.spans(0).after_id();

  // A restored disk gets back blocks whose repricing it has forgotten. Its own must not pass for repriced too.
  const bool earlier_is_repriced = earlier.header.priced_at_ms() > own.priced_at_ms;
  const bool later_is_repriced = later.header.priced_at_ms() > own.priced_at_ms;
  return earlier.day == later.day && adjacent && earlier_is_repriced == later_is_repriced;
}

}  // namespace

absl::StatusOr<OwnSums> OwnSums::Open(Blocks& blocks, const std::string& node_id, bool shared,
                                      std::string traffic_path) {
  OwnSums own(blocks, std::move(traffic_path));
  own.state_.node_id = node_id;
  AURORA_ASSIGN_OR_RETURN(own.state_.floor_id, blocks.Number("floor_id"));
  AURORA_ASSIGN_OR_RETURN(own.state_.priced_at_ms, blocks.Number("priced_at_ms"));
  AURORA_ASSIGN_OR_RETURN(const int64_t stale, blocks.Number("stale_after_id"));
  own.stale_after_id_ = stale == 0 ? INT64_MAX : stale;
  AURORA_ASSIGN_OR_RETURN(const std::string earlier_id, blocks.Text("node_id"));
  if (earlier_id != node_id) {
    AURORA_RETURN_IF_ERROR(earlier_id.empty() ? absl::OkStatus() : own.TakeOverFrom(earlier_id));
    AURORA_RETURN_IF_ERROR(blocks.Set("node_id", node_id));
  }
  AURORA_ASSIGN_OR_RETURN(const int64_t was_shared, blocks.Number("shared"));
  AURORA_RETURN_IF_ERROR(shared && was_shared == 0 ? blocks.Set("shared", 1) : absl::OkStatus());
  return own;
}

// Other nodes would take renamed blocks for new ones.
absl::Status OwnSums::TakeOverFrom(const std::string& earlier_id) {
  AURORA_ASSIGN_OR_RETURN(const int64_t shared, blocks_->Number("shared"));
  if (shared == 0) {
    return blocks_->Rename(earlier_id, state_.node_id);
  }
  AURORA_ASSIGN_OR_RETURN(const std::vector<Block> newest,
                          FindBlocks(blocks_->db(), "source = ?2 ORDER BY last_id DESC LIMIT ?1", 1, &earlier_id));
  return newest.empty() ? absl::OkStatus() : RaiseFloor(newest.front().last_id);
}

absl::StatusOr<std::vector<Block>> OwnSums::After(int64_t id) {
  return FindBlocks(blocks_->db(), "source = ?2 AND last_id > ?1 ORDER BY last_id", id, &state_.node_id);
}

absl::Status OwnSums::RaiseFloor(int64_t id) {
  if (id <= state_.floor_id) {
    return absl::OkStatus();
  }
  // No hub takes a block that overlaps a folded one. Its rows above the floor are counted again.
  AURORA_ASSIGN_OR_RETURN(const std::vector<Block> later, After(id));
  for (const Block& block : later) {
    AURORA_RETURN_IF_ERROR(block.header.spans(0).after_id() < id ? blocks_->Remove(block) : absl::OkStatus());
  }
  AURORA_RETURN_IF_ERROR(blocks_->Set("floor_id", id));
  state_.floor_id = id;
  return absl::OkStatus();
}

absl::Status OwnSums::Repriced(int64_t since_us, int64_t now_ms) {
  stale_after_id_ = std::min(stale_after_id_, std::max<int64_t>(since_us - 1, 1));
  state_.priced_at_ms = std::max(state_.priced_at_ms + 1, now_ms);
  AURORA_RETURN_IF_ERROR(blocks_->Set("stale_after_id", stale_after_id_));
  return blocks_->Set("priced_at_ms", state_.priced_at_ms);
}

absl::StatusOr<bool> OwnSums::Count(int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(UsageLog log, UsageLog::Open(traffic_path_, std::nullopt));
  AURORA_ASSIGN_OR_RETURN(const int64_t first_id, log.FirstId());
  if (first_id == 0) {
    return true;
  }
  if (stale_after_id_ != INT64_MAX) {
    stale_after_id_ = std::max(stale_after_id_, first_id - 1);
    AURORA_ASSIGN_OR_RETURN(const bool all, Recount(log, now_ms));
    if (!all) {
      return false;
    }
  }
  AURORA_ASSIGN_OR_RETURN(const int64_t first_day, blocks_->FirstDay());
  const int64_t after_id = std::max({first_id - 1, state_.floor_id, first_day * kDayUs - 1});
  AURORA_ASSIGN_OR_RETURN(const bool all, CountGaps(log, after_id, now_ms));
  AURORA_RETURN_IF_ERROR(all ? Compact(after_id, now_ms) : absl::OkStatus());
  return all;
}

// The oldest block first, because a query takes the prices of the newest one for those of all.
absl::StatusOr<bool> OwnSums::Recount(UsageLog& log, int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(std::vector<Block> stale, After(stale_after_id_));
  int64_t rows_left = kRowsPerCount;
  for (Block& block : stale) {
    if (rows_left <= 0) {
      return false;
    }
    sums::Cells cells;
    RowAdder adder({}, &cells);
    for (const v1::UsageSpan& span : block.header.spans()) {
      AURORA_RETURN_IF_ERROR(log.ForEach({span.after_id(), span.last_id()}, false, [&](const schema::UsageRow& row) {
        adder.Add(row);
        --rows_left;
        return true;
      }));
    }
    // If the log has lost some of its rows, the block keeps its costs.
    const bool whole = cells.Total(sums::kRequests) == block.header.requests();
    AURORA_ASSIGN_OR_RETURN(const std::string bytes, whole ? cells.Encode() : ReadCells(blocks_->db(), block, true));
    block.header.set_priced_at_ms(state_.priced_at_ms);
    AURORA_RETURN_IF_ERROR(blocks_->Add(block.header, bytes, true, now_ms));
    stale_after_id_ = block.last_id;
  }
  stale_after_id_ = INT64_MAX;
  AURORA_RETURN_IF_ERROR(blocks_->Set("stale_after_id", 0));
  return true;
}

absl::StatusOr<bool> OwnSums::CountGaps(UsageLog& log, int64_t after_id, int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(const std::vector<Block> blocks, After(after_id));
  Coverage covered;
  AURORA_ASSIGN_OR_RETURN(covered[state_.node_id], blocks_->FoldedRows(state_.node_id));
  for (const Block& block : blocks) {
    AddSpans(block.header, &covered);
  }
  int64_t rows_left = kRowsPerCount;
  for (sums::Interval gap : covered[state_.node_id].Gaps({after_id, sums::kTimeMaxS * kSecondUs})) {
    for (int64_t before = -1; before != gap.after;) {
      if (rows_left <= 0) {
        return false;
      }
      before = gap.after;
      AURORA_ASSIGN_OR_RETURN(gap.after, CountBlock(log, gap, &rows_left, now_ms));
    }
  }
  return true;
}

absl::StatusOr<int64_t> OwnSums::CountBlock(UsageLog& log, sums::Interval gap, int64_t* rows_left, int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(gap, FirstRunIn(log, gap));

  sums::Cells cells;
  RowAdder adder({}, &cells);
  int64_t last_id = gap.after;
  int64_t longest_us = 0;
  AURORA_RETURN_IF_ERROR(log.ForEach(gap, false, [&](const schema::UsageRow& row) {
    if (last_id != gap.after && row.id / kDayUs != last_id / kDayUs) {
      return false;
    }
    adder.Add(row);
    last_id = row.id;
    longest_us = std::max(longest_us, LengthUs(row));
    return --*rows_left > 0;
  }));
  if (last_id == gap.after) {
    return last_id;
  }
  Coverage coverage;
  coverage[state_.node_id].Add({gap.after, last_id});
  v1::UsageBlockHeader header;
  SetSpans(coverage, &header);
  header.set_requests(cells.Total(sums::kRequests));
  header.set_priced_at_ms(state_.priced_at_ms);
  header.set_longest_us(longest_us);
  AURORA_RETURN_IF_ERROR(blocks_->Add(header, cells.Encode(), true, now_ms));
  return last_id;
}

// A past day becomes one block for each run. Today's are merged when they have about the same size, so that a row is
// sent to the other nodes only a few times.
absl::Status OwnSums::Compact(int64_t after_id, int64_t now_ms) {
  const int64_t day_after_id = after_id / kDayUs * kDayUs - 1;
  AURORA_ASSIGN_OR_RETURN(std::vector<Block> blocks, After(std::max(day_after_id, state_.floor_id)));
  // The blocks of an earlier disk stay as they are, so that those of a later backup of it can replace them.
  auto first = std::ranges::find_if(blocks, [after_id](const Block& block) { return block.last_id > after_id; });
  while (first != blocks.begin() && first != blocks.end() &&
         std::prev(first)->last_id >= first->header.spans(0).after_id()) {
    --first;
  }
  blocks.erase(blocks.begin(), first);
  for (size_t end = blocks.size(); end > 0;) {
    const int64_t day = blocks[end - 1].day;
    size_t begin = end - 1;
    int64_t requests = blocks[begin].header.requests();
    while (begin > 0 && MayMerge(blocks[begin - 1], blocks[begin], state_) &&
           (day < now_ms / kDayMs || blocks[begin - 1].header.requests() < 2 * requests)) {
      requests += blocks[--begin].header.requests();
    }
    if (end - begin > 1) {
      AURORA_RETURN_IF_ERROR(blocks_->Merge(std::span(blocks).subspan(begin, end - begin), false, now_ms));
    }
    end = begin;
  }
  return absl::OkStatus();
}

}  // namespace aurora::traffic
