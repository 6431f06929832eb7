// One log's part of a report that the usage totals cannot provide: by session, client address or minute.
// Source: docs/internals/request-log.md#queries. Thread: any. Bounds: it stops beyond kCellsMax cells.
// Errors: those of the log.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "aurora/v1/admin.pb.h"
#include "controlplane/admin/sums/grouping.h"
#include "controlplane/admin/usage/request_log.h"
#include "shared/base/time.h"

namespace aurora::traffic {

// Returns what RequestLog::ForEach does.
absl::StatusOr<int64_t> SumLog(const std::string& traffic_path, const v1::GetUsageSummaryRequest& request,
                               const sums::Grouping& grouping, Duration time_limit, sums::Cells* cells);
absl::StatusOr<int64_t> SumLog(RequestLog& log, const v1::GetUsageSummaryRequest& request,
                               const sums::Grouping& grouping, sums::Cells* cells);

}  // namespace aurora::traffic
