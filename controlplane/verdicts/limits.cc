#include "controlplane/verdicts/limits.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controlplane/verdicts/verdict.h"
#include "shared/base/civil.h"
#include "shared/time_zone/time_zone.h"

namespace aurora::verdicts {
namespace {

const char* HowToGetMore(const v1::LimitState& limit) {
  if (limit.unit() != "micro_usd") {
    return "Raise the limit, or wait.";
  }
  return limit.has_resets_at() ? "Raise the budget, add a credit, or wait until it resets." : "Raise the budget.";
}

}  // namespace

v1::Verdict JudgeLimit(const v1::LimitState& limit) {
  if (limit.people_over_budget() > 0) {
    return MakeVerdict("people_over_budget", Severity::kCritical,
                       absl::StrCat(limit.people_over_budget(), " over budget"), "Their requests are rejected.",
                       faults::InfoOf(faults::Code::kPeopleOverBudget).advice);
  }
  if (limit.people_near_limit() > 0) {
    return MakeVerdict("people_near_limit", Severity::kWarning,
                       absl::StrCat(limit.people_near_limit(), " near the limit"));
  }

  const std::string& state = limit.state();
  if (state == "exhausted") {
    return MakeVerdict(state, Severity::kCritical, "Used up", "It rejects requests.", HowToGetMore(limit));
  }
  if (state == "rejecting") {
    return MakeVerdict(state, Severity::kCritical, "Rejecting requests",
                       "What is left does not cover the requests that it gets.", HowToGetMore(limit));
  }
  if (state == "near_limit") {
    return MakeVerdict(state, Severity::kWarning, "Nearly used up", "At most a fifth is left.", HowToGetMore(limit));
  }
  if (state != "ok") {
    return MakeVerdict("unknown", Severity::kUnknown, "Unknown", "The data plane has not reported its state.");
  }

  if (limit.has_exhausted_at()) {
    return MakeVerdict("running_out", Severity::kWarning, "Runs out " + WhenItRunsOut(limit),
                       "At its rate so far, it is used up before it resets.", "Raise the budget, or add a credit.");
  }
  return MakeVerdict(state, Severity::kOk, "OK");
}

void SortByVerdict(v1::ListLimitsResponse& limits) {
  const auto urgency = [](const v1::LimitState* limit) {
    return std::pair(SeverityOf(limit->verdict()), limit->used());
  };
  std::stable_sort(limits.mutable_limits()->pointer_begin(), limits.mutable_limits()->pointer_end(),
                   [&urgency](const v1::LimitState* a, const v1::LimitState* b) { return urgency(a) > urgency(b); });
}

std::string WhenItRunsOut(const v1::LimitState& budget) {
  constexpr int64_t kDayS = 86'400;
  constexpr std::array kMonths = {"Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  const tz::Zone zone = tz::Find(budget.time_zone()).value_or(tz::kUtc);
  const int64_t local_s = tz::LocalClock(zone, tz::LocalClock::Unit::kDays).ToLocal(budget.exhausted_at().seconds());

  if (budget.window() == "hour" || budget.window() == "day") {
    return absl::StrCat("at ", absl::Dec(local_s % kDayS / 3600, absl::kZeroPad2), ":",
                        absl::Dec(local_s % 3600 / 60, absl::kZeroPad2), " ", std::string(tz::NameOf(zone)));
  }
  const CivilDate date = CivilFromDays(local_s / kDayS);
  return absl::StrCat("on ", date.day, " ", kMonths.at(static_cast<size_t>(date.month - 1)));
}

}  // namespace aurora::verdicts
