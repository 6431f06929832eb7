#include "controlplane/admin/usage_copies/erasure_counts.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "controlplane/admin/usage/index/log_search.h"
#include "controlplane/admin/usage/usage_log.h"
#include "shared/base/status.h"

namespace aurora::admin {
namespace {

constexpr int kErasedPathsMax = 100;
constexpr Duration kCountTextsWithin = Duration::Millis(1500);
constexpr Duration kCountRequestsWithin = Duration::Millis(2500);

// The starts and request ids of the texts that have no path, and that the selection does not know by their key.
using UnassignedTexts = std::set<std::pair<int64_t, std::string>>;

void NoteErasedPath(std::string_view path, v1::ErasureCounts& counts) {
  if (counts.user_paths_size() < kErasedPathsMax && !std::ranges::contains(counts.user_paths(), path)) {
    counts.add_user_paths(std::string(path));
  }
}

void NoteErasedStart(int64_t start_us, v1::ErasureCounts& counts) {
  counts.set_first_start_us(counts.first_start_us() == 0 ? start_us : std::min(counts.first_start_us(), start_us));
  counts.set_last_start_us(std::max(counts.last_start_us(), start_us));
}

absl::Status CountErasedRows(traffic::RequestLog& log, const erasure::Selection& selection, UnassignedTexts& unassigned,
                             v1::ErasureCounts& counts, StringSet& node_ids) {
  const auto count = [&](const schema::UsageRow& row) {
    if (!selection.ErasesRow(row)) {
      return true;
    }
    counts.set_requests(counts.requests() + 1);
    NoteErasedStart(row.started_at_us, counts);
    NoteErasedPath(row.user_path, counts);
    node_ids.emplace(row.node_id);
    if (!unassigned.empty() && unassigned.erase({row.started_at_us, std::string(row.request_id)}) > 0) {
      counts.set_texts(counts.texts() + 1);
    }
    return true;
  };
  AURORA_ASSIGN_OR_RETURN(const int64_t unread_id, log.ForEach({}, count));
  counts.set_is_partial(counts.is_partial() || unread_id > 0);
  return absl::OkStatus();
}

// A `request_id` limits it to the texts that have that one.
absl::Status CountErasedTexts(sqlite::Database& db, const erasure::Selection& selection, std::string_view request_id,
                              UnassignedTexts& unassigned, v1::ErasureCounts& counts) {
  const std::string columns = "SELECT request_id, at_us, auth_key_id, user_path FROM request_text ";
  AURORA_ASSIGN_OR_RETURN(
      sqlite::Statement select,
      db.Prepare(columns + (request_id.empty() ? "NOT INDEXED WHERE request_id <> ''" : "WHERE request_id = ?1")));
  if (!request_id.empty()) {
    select.BindText(1, request_id);
  }

  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool has_row, select.Step());
    if (!has_row) {
      return absl::OkStatus();
    }
    const erasure::TextLabel text = {select.Text(0), select.Int64(1), select.Text(2), select.Text(3)};
    if (selection.ErasesText(text)) {
      counts.set_texts(counts.texts() + 1);
      NoteErasedStart(text.started_at_us, counts);
    } else if (!request_id.empty()) {
      counts.set_other_texts(counts.other_texts() + 1);
    } else if (text.user_path.empty()) {
      unassigned.emplace(text.started_at_us, text.request_id);
    }
  }
}

}  // namespace

absl::StatusOr<v1::ErasureProgress> CountErasedOnNode(const std::string& traffic_path,
                                                      const erasure::Selection& selection) {
  v1::ErasureProgress progress;
  v1::ErasureCounts& counts = *progress.mutable_counts();
  AURORA_ASSIGN_OR_RETURN(traffic::UsageLog own, traffic::UsageLog::Open(traffic_path, kCountTextsWithin));
  if (own.db() == nullptr) {
    return progress;
  }
  AURORA_ASSIGN_OR_RETURN(const int64_t first_id, own.FirstId());
  progress.set_first_id(first_id);

  UnassignedTexts unassigned;
  const std::string request_id = selection.size() == 1 ? selection.by_id().begin()->second->request_id() : "";
  const absl::Status counted = CountErasedTexts(*own.db(), selection, request_id, unassigned, counts);
  counts.set_is_partial(absl::IsDeadlineExceeded(counted));
  AURORA_RETURN_IF_ERROR(counts.is_partial() ? absl::OkStatus() : counted);

  if (selection.has_people()) {
    AURORA_ASSIGN_OR_RETURN(traffic::LogSearch log, traffic::LogSearch::Open(traffic_path, kCountRequestsWithin));
    StringSet node_ids;
    AURORA_RETURN_IF_ERROR(CountErasedRows(log, selection, unassigned, counts, node_ids));
  }
  return progress;
}

absl::Status CountErasedRequests(traffic::RequestLog& log, const erasure::Selection& selection,
                                 v1::ErasureCounts& counts, StringSet& node_ids) {
  UnassignedTexts none;
  return CountErasedRows(log, selection, none, counts, node_ids);
}

void AddErasureCounts(const v1::ErasureCounts& part, v1::ErasureCounts& all) {
  all.set_requests(all.requests() + part.requests());
  all.set_texts(all.texts() + part.texts());
  all.set_other_texts(all.other_texts() + part.other_texts());
  all.set_is_partial(all.is_partial() || part.is_partial());
  if (part.first_start_us() > 0) {
    NoteErasedStart(part.first_start_us(), all);
    NoteErasedStart(part.last_start_us(), all);
  }
  for (const std::string& path : part.user_paths()) {
    NoteErasedPath(path, all);
  }
}

}  // namespace aurora::admin
