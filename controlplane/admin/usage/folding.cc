#include "controlplane/admin/usage/folding.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "shared/base/status.h"

namespace aurora::traffic {
namespace {

// A node that has just started may still lack blocks, and should not merge before it has them.
constexpr int64_t kHeldBeforeMergeMs = kHourMs;
constexpr int kDaysPerCall = 32;

absl::StatusOr<NodeIds> FormerNodes(sqlite::Database& db, const NodeIds& members, int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          db.Prepare("SELECT source FROM block WHERE source NOT IN ('', '*') GROUP BY source "
                                     "HAVING MAX(last_id) < ?1 AND MAX(stored_ms) < ?2"));
  s.Bind(1, (now_ms - kFoldAfterMs) * 1000).Bind(2, now_ms - kHeldBeforeMergeMs);
  NodeIds former;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, s.Step());
    if (!more) {
      return former;
    }
    if (!members.contains(s.Text(0))) {
      former.emplace(s.Text(0));
    }
  }
}

// The time of the newest request of another node; 0: there is none.
absl::StatusOr<int64_t> NewestOfOthersMs(sqlite::Database& db, const std::string& own_id) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, db.Prepare("SELECT MAX(last_id) FROM block WHERE source <> ?1"));
  AURORA_RETURN_IF_ERROR(s.BindText(1, own_id).Step().status());
  return s.Int64(0) / 1000;
}

}  // namespace

absl::StatusOr<bool> FoldFormerNodes(Blocks& blocks, const NodeIds& members, int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(NodeIds sources, FormerNodes(blocks.db(), members, now_ms));
  sources.insert("");
  std::map<std::pair<int64_t, bool>, std::vector<Block>> days;  // by day and before_join
  for (const std::string& source : sources) {
    AURORA_ASSIGN_OR_RETURN(std::vector<Block> found,
                            FindBlocks(blocks.db(), "last_id > ?1 AND source = ?2", 0, &source));
    for (Block& block : found) {
      days[{block.day, block.header.before_join()}].push_back(std::move(block));
    }
  }
  int folded = 0;
  for (const auto& [day, parts] : days) {
    if (parts.size() == 1 && parts.front().header.folded()) {
      continue;
    }
    if (++folded > kDaysPerCall) {
      return false;
    }
    AURORA_RETURN_IF_ERROR(blocks.Merge(parts, Blocks::MergeAs::kFolded, now_ms));
  }
  return true;
}

absl::StatusOr<bool> CloseOldDays(Blocks& blocks, const std::string& own_id, int64_t after_ms, int64_t now_ms) {
  // A second clock must agree. This also keeps single nodes and leaves, which have no copies, from closing a day.
  AURORA_ASSIGN_OR_RETURN(const int64_t newest_ms, NewestOfOthersMs(blocks.db(), own_id));
  const int64_t before_day = (std::min(now_ms, newest_ms) - std::max(after_ms, kCloseAfterMinMs)) / kDayMs;
  AURORA_ASSIGN_OR_RETURN(std::vector<Block> open, FindBlocks(blocks.db(), "day < ?1 AND source <> '*'", before_day));
  std::map<int64_t, std::vector<Block>> days;
  for (Block& block : open) {
    if (!block.header.before_join()) {
      days[block.day].push_back(std::move(block));
    }
  }
  int closed = 0;
  for (const auto& [day, parts] : days) {
    if (std::ranges::any_of(parts, [&](const Block& part) { return part.stored_ms > now_ms - kHeldBeforeMergeMs; })) {
      continue;
    }
    if (++closed > kDaysPerCall) {
      return false;
    }
    AURORA_RETURN_IF_ERROR(blocks.Merge(parts, Blocks::MergeAs::kClosed, now_ms));
  }
  return true;
}

}  // namespace aurora::traffic
