// Where a budget is heading. Source: docs/reference/teams-and-people.md#watch-the-budgets. Thread: pure. Units: Unix
// seconds.
#pragma once

#include <cstdint>
#include <string_view>

#include "aurora/v1/admin.pb.h"
#include "shared/base/calendar_period.h"

namespace aurora::admin {

inline constexpr std::string_view kOverBudget = "over_budget";
inline constexpr std::string_view kTeamOverBudget = "team_over_budget";
inline constexpr std::string_view kNearLimit = "near_limit";
inline constexpr std::string_view kWithinBudget = "active";

// Returns what will have been spent at the end of the period, at the mean rate so far.
int64_t ForecastOf(int64_t spent, CalendarPeriod period, int64_t now_s);
// Sets `resets_at` of a calendar limit, and `forecast` and `exhausted_at` of a budget.
void SetForecast(int64_t now_s, v1::LimitState& limit);
bool IsRejecting(const v1::LimitState& budget);
// The state of a person who has this budget.
std::string_view StateOfPerson(const v1::LimitState& budget);
// Whether `first` is more likely than `second` to stop a request.
bool IsMoreUsed(const v1::LimitState& first, const v1::LimitState& second);

}  // namespace aurora::admin
