// The months of reports: where they begin in a time zone, and where the present one is heading.
// Source: docs/reference/spend.md#charge-back. Internal to controlplane/admin/handlers. Thread: any.
#pragma once

#include <cstdint>
#include <string_view>

#include "controlplane/admin/handlers/budgets/forecast.h"
#include "controlplane/admin/handlers/deps.h"
#include "controlplane/admin/usage/summary.h"
#include "shared/base/status.h"

namespace aurora::admin {

// Replies with the request. If that has a time_zone, `since` and `until` then stand in place of its period.
void WithMonthInZone(const Deps& deps, const v1::GetUsageSummaryRequest& request,
                     const Reply<v1::GetUsageSummaryRequest>& reply);

// Requires: sums::ParsePeriod accepts `period`, or it is empty.
inline bool IsMonthPeriod(std::string_view period) {
  return !period.empty() && !period.ends_with("day");
}

// Returns `since` and `until` of a request in microseconds, by its period or the defaults.
template <class Request>
absl::StatusOr<sums::Interval> RangeOfReport(const Request& request, int64_t now_ms) {
  v1::GetUsageSummaryRequest summary;
  summary.set_period(request.period());
  if (request.has_since()) {
    *summary.mutable_since() = request.since();
  }
  if (request.has_until()) {
    *summary.mutable_until() = request.until();
  }
  AURORA_RETURN_IF_ERROR(traffic::SetRange(now_ms, /*hours_since_ms=*/0, &summary));
  return sums::Interval{traffic::MicrosOf(summary.since()), traffic::MicrosOf(summary.until())};
}

// Does nothing unless the report is one of the present month.
template <class Response>
void AddForecast(std::string_view period, const traffic::Report& report, int64_t now_s, Response& out) {
  if (IsMonthPeriod(period) && report.since.seconds() <= now_s && now_s < report.until.seconds()) {
    out.set_forecast_nano_usd(
        ForecastOf(report.total[sums::kCostNanoUsd], {report.since.seconds(), report.until.seconds()}, now_s));
  }
}

}  // namespace aurora::admin
