// What needs attention, from the status and from reports on the traffic. Source: docs/reference/verdicts.md#attention.
// Thread: pure. Errors: none; a report that has failed becomes a fault.
// Always: the verdict is ok only if every check has run and has found nothing above a note.
#pragma once

#include <optional>

#include "absl/status/statusor.h"
#include "aurora/v1/rest.pb.h"

namespace aurora::verdicts {

// Absent: the check is not for this caller.
template <class Report>
using Checked = std::optional<absl::StatusOr<Report>>;

inline constexpr int kOutageMinutes = 5;

struct TrafficReports {
  Checked<v1::GetProviderStatusResponse> providers;  // of the cluster
  Checked<v1::ListLimitsResponse> budgets;           // sorted by their verdicts
  Checked<v1::ListPeopleResponse> people;            // those over budget
  Checked<v1::GetUsageSummaryResponse> outages;      // by provider and team, of the last kOutageMinutes
  Checked<v1::GetUsageSummaryResponse> prices;       // by provider and model
  Checked<v1::ListUsageResponse> requests;           // the latest ones, newest first
};

// `status` covers the cluster.
v1::GetAttentionResponse JudgeAttention(const Checked<v1::GetNodeStatusResponse>& status,
                                        const TrafficReports& reports);

}  // namespace aurora::verdicts
