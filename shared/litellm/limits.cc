// Reads the rate limits and budgets of keys, teams and the whole proxy.
#include <algorithm>
#include <cmath>

#include "shared/litellm/draft.h"

namespace aurora::litellm {
namespace {

constexpr double kRateMax = 1e12;
constexpr double kBudgetMaxUsd = 1e9;

// "" = Aurora has no period of this length.
std::string_view PeriodOf(const std::string& duration) {
  constexpr std::pair<std::string_view, std::string_view> kPeriods[] = {
      {"1h", "hour"},   {"60m", "hour"},  {"3600s", "hour"}, {"hourly", "hour"},  {"1d", "day"},
      {"24h", "day"},   {"daily", "day"}, {"7d", "week"},    {"1w", "week"},      {"weekly", "week"},
      {"30d", "month"}, {"31d", "month"}, {"1mo", "month"},  {"monthly", "month"}};
  for (const auto& [theirs, ours] : kPeriods) {
    if (duration == theirs) {
      return ours;
    }
  }
  return "";
}

void SayAllowsNothing(const Node& node) {
  node.Say(Severity::kChanged, "allows nothing: the key is imported as disabled, or each key of the team or member");
}

void AddBudget(const Node& holder, double usd, const std::string& scope, Draft& draft) {
  const std::string_view period = PeriodOf(holder["budget_duration"].Text().value_or(""));
  if (period.empty()) {
    holder["max_budget"].Say(
        Severity::kProtection,
        "is not imported, so nothing limits the spend: budgets are for an hour, a day, a week or a "
        "month; choose one with aurora-ctl budgets set");
  } else {
    draft.Add("Budget", scope + "@" + std::string(period), Json::object({{"limit_usd", BudgetAmount(usd)}}));
  }
  if (holder["budget_duration"].Text() == "31d") {  // LiteLLM aligns only 30d with the calendar
    holder["budget_duration"].Say(Severity::kChanged, "becomes a calendar month, so the budget restarts on the 1st");
  }
  if (usd > kBudgetMaxUsd) {
    holder["max_budget"].Say(Severity::kChanged, "is lowered to the largest budget, 1000000000 USD");
  }
}

}  // namespace

Json BudgetAmount(double usd) {
  usd = std::min(usd, kBudgetMaxUsd);
  return usd == std::floor(usd) ? Json(static_cast<int64_t>(usd)) : Json(usd);
}

bool ReadRateLimits(const Node& holder, Json& limits) {
  constexpr std::pair<const char*, const char*> kLimits[] = {{"rpm_limit", "requests_per_minute"},
                                                             {"tpm_limit", "tokens_per_minute"},
                                                             {"max_parallel_requests", "concurrent_requests"}};
  bool usable = true;
  for (const auto& [theirs, ours] : kLimits) {
    const std::optional<double> limit = holder[theirs].Number();
    if (limit.has_value() && *limit >= 1) {
      limits[ours] = static_cast<int64_t>(std::min(*limit, kRateMax));
    } else if (limit.has_value()) {
      SayAllowsNothing(holder[theirs]);
      usable = false;
    }
  }
  return usable;
}

bool ReadBudget(const Node& holder, const std::string& scope, Draft& draft) {
  holder["budget_duration"].Ignore();  // it means nothing without an amount
  const std::optional<double> usd = holder["max_budget"].Number();
  if (usd.has_value() && *usd <= 0) {
    SayAllowsNothing(holder["max_budget"]);
    return false;
  }
  if (usd.has_value()) {
    AddBudget(holder, *usd, scope, draft);
  }
  return true;
}

// A value that is no boolean blocks, and is reported as unread.
bool IsBlocked(const Node& holder) {
  return holder["blocked"].present() && holder["blocked"].Bool() != false;
}

void ReadProxyLimits(Draft& draft) {
  const Node general = draft.sections.Object("general_settings");
  const Node holder = draft.litellm_settings["max_budget"].present() ? draft.litellm_settings : general;
  if (holder["max_budget"].Number() > 0.0) {
    ReadBudget(holder, "path:/", draft);
  } else if (holder["max_budget"].Number().has_value()) {
    holder["budget_duration"].Ignore();
    holder["max_budget"].Say(Severity::kInfo, "is not above 0, which LiteLLM treats as no budget");
  }
  const Node parallel = general["global_max_parallel_requests"];
  if (const std::optional<double> limit = parallel.Number(); limit.has_value() && *limit >= 1) {
    draft.Add("RateLimit", "path:/",
              Json::object({{"concurrent_requests", static_cast<int64_t>(std::min(*limit, kRateMax))}}));
  } else if (limit.has_value()) {
    parallel.Say(Severity::kProtection, "is not imported: a limit is at least 1");
  }
}

}  // namespace aurora::litellm
