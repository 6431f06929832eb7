#include "controlplane/admin/backup/usage_merge.h"

#include <optional>
#include <utility>
#include <vector>

#include "shared/base/status.h"
#include "shared/sqlite/sync.h"

namespace aurora::backup {
namespace {

// A single node renames its blocks when its id changes, so the same rows may be here under another id.
absl::Status FollowRename(traffic::Blocks& blocks, int64_t run_after_id, traffic::Block& block) {
  AURORA_ASSIGN_OR_RETURN(const std::vector<traffic::Block> held,
                          traffic::FindBlocks(blocks.db(), "day = ?1", block.day));
  traffic::NodeIds sources;
  for (const traffic::Block& one : held) {
    for (const v1::UsageSpan& span : one.header.spans()) {
      if (span.after_id() == run_after_id) {
        sources.insert(span.source());
      }
    }
  }
  if (sources.size() == 1) {
    for (v1::UsageSpan& span : *block.header.mutable_spans()) {
      span.set_source(*sources.begin());
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<int64_t> UsageMerge::Add(const v1::RestoredUsage& usage, traffic::Blocks& blocks, int64_t now_ms) {
  const v1::UsageBlockOffer& piece = usage.block();
  std::optional<traffic::Block> block = traffic::BlockOf(piece.header(), now_ms);
  if (!block.has_value()) {
    return DataLoss("the header of a usage block is malformed");
  }
  if (usage.run_after_id() != 0 && !block->header.folded()) {
    AURORA_RETURN_IF_ERROR(FollowRename(blocks, usage.run_after_id(), *block));
  }
  AURORA_ASSIGN_OR_RETURN(const bool wanted, blocks.Wants(block->header, now_ms));
  if (!wanted) {
    return 0;
  }
  if (piece.offset() == 0) {
    header_ = piece.header().SerializeAsString();
  } else if (header_ != piece.header().SerializeAsString() || piece.offset() < 0 ||
             piece.offset() > std::ssize(cells_)) {
    return absl::AbortedError("it has restarted, or another restore is running");
  }
  cells_.resize(static_cast<size_t>(piece.offset()));  // a piece may be repeated
  cells_ += piece.data();
  if (std::ssize(cells_) < piece.size()) {
    return 0;
  }
  const std::string sum = "SELECT COALESCE(SUM(requests), 0) FROM block WHERE day = " + std::to_string(block->day);
  AURORA_ASSIGN_OR_RETURN(const int64_t before, blocks.db().QueryInt64(sum));
  AURORA_RETURN_IF_ERROR(blocks.Add(block->header, cells_, true, now_ms));
  std::string().swap(cells_);
  AURORA_ASSIGN_OR_RETURN(const int64_t after, blocks.db().QueryInt64(sum));
  return after - before;
}

absl::StatusOr<int64_t> UsageMerge::Merge(const v1::RestoreRecordsRequest& request, traffic::Blocks& blocks,
                                          int64_t now_ms) {
  int64_t added = 0;
  for (const v1::RestoredUsage& usage : request.usage()) {
    AURORA_ASSIGN_OR_RETURN(const int64_t requests, Add(usage, blocks, now_ms));
    added += requests;
  }
  AURORA_RETURN_IF_ERROR(sqlite::SyncJournal(blocks.db()));
  return added;
}

}  // namespace aurora::backup
