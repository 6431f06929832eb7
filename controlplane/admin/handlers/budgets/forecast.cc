#include "controlplane/admin/handlers/budgets/forecast.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "shared/time_zone/time_zone.h"

namespace aurora::admin {

namespace {

// The first minutes of a period say nothing about its rate, so they count as a thirtieth of it: a day of a month.
double SpentPerSecond(int64_t spent, CalendarPeriod period, int64_t now_s) {
  const auto [since_s, until_s] = period;
  return static_cast<double>(spent) / static_cast<double>(std::max(now_s - since_s, (until_s - since_s) / 30));
}

}  // namespace

int64_t ForecastOf(int64_t spent, CalendarPeriod period, int64_t now_s) {
  const auto [since_s, until_s] = period;
  return spent + std::llround(SpentPerSecond(spent, period, now_s) * static_cast<double>(until_s - now_s));
}

void SetForecast(int64_t now_s, v1::LimitState& limit) {
  if (limit.window().empty() || limit.window() == "minute" || limit.window() == kTotalPeriod) {
    return;
  }
  const tz::Zone zone = tz::ZoneOfPeriod(limit.window(), limit.time_zone(), tz::kUtc);
  const auto [since_s, until_s] = tz::PeriodAt(limit.window(), zone, now_s);
  limit.mutable_began_at()->set_seconds(since_s);
  limit.mutable_resets_at()->set_seconds(until_s);
  if (limit.unit() != "micro_usd") {
    return;
  }
  const int64_t spent = std::max<int64_t>(limit.max() - limit.left() - limit.set_aside(), 0);
  limit.set_forecast(ForecastOf(spent, {since_s, until_s}, now_s));

  if (spent < limit.max() && limit.forecast() > limit.max()) {
    const double per_second = SpentPerSecond(spent, {since_s, until_s}, now_s);
    limit.mutable_exhausted_at()->set_seconds(now_s +
                                              std::llround(static_cast<double>(limit.max() - spent) / per_second));
  }
}

bool IsRejecting(const v1::LimitState& budget) {
  return budget.state() == "exhausted" || budget.state() == "rejecting";
}

std::string_view StateOfPerson(const v1::LimitState& budget) {
  if (IsRejecting(budget)) {
    return kOverBudget;
  }
  return budget.state() == kNearLimit ? kNearLimit : kWithinBudget;
}

bool IsMoreUsed(const v1::LimitState& first, const v1::LimitState& second) {
  return std::pair(IsRejecting(first), first.used()) > std::pair(IsRejecting(second), second.used());
}

}  // namespace aurora::admin
