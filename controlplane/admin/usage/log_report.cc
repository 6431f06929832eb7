#include "controlplane/admin/usage/log_report.h"

#include "controlplane/admin/usage/index/log_search.h"
#include "controlplane/admin/usage/summary.h"
#include "shared/base/status.h"

namespace aurora::traffic {

absl::StatusOr<int64_t> SumLog(const std::string& traffic_path, const v1::GetUsageSummaryRequest& request,
                               const sums::Grouping& grouping, Duration time_limit, sums::Cells* cells) {
  AURORA_ASSIGN_OR_RETURN(LogSearch log, LogSearch::Open(traffic_path, time_limit));
  return SumLog(log, request, grouping, cells);
}

absl::StatusOr<int64_t> SumLog(RequestLog& log, const v1::GetUsageSummaryRequest& request,
                               const sums::Grouping& grouping, sums::Cells* cells) {
  const sums::Filter filter = FilterOf(request.filter());
  const std::string& session = request.filter().session();
  const bool by_session = grouping.by_session();
  const bool by_address = grouping.by_address();
  LogQuery query = {.since_us = MicrosOf(request.since()),
                    .until_us = MicrosOf(request.until()),
                    .terms = Terms::OfSession(session),
                    .text = std::string(TextOfMatches(filter, session))};
  absl::Status decoded;
  if (by_session && session.empty() && grouping.selection().unit >= sums::TimeUnit::kDay) {
    query.take_sessions = [&](std::string_view encoded) {
      decoded = cells->AddEncoded(encoded, filter);
      return decoded.ok() && cells->size() <= kCellsMax;
    };
  }
  RowAdder adder(filter, cells);
  const auto add = [&](const schema::UsageRow& row) {
    if (by_session) {
      adder.AddBySession(row, session);
    } else if (by_address) {
      adder.AddByAddress(row);
    } else {
      adder.Add(row);
    }
    return cells->size() <= kCellsMax;
  };
  AURORA_ASSIGN_OR_RETURN(const int64_t unread_id, log.ForEach(query, add));
  if (!decoded.ok()) {
    return DataLoss("traffic_index.db is damaged; delete it, and the node builds it again");
  }
  return unread_id;
}

}  // namespace aurora::traffic
