// Reads the rate limits and budgets of keys, teams and the whole proxy.
#include <algorithm>
#include <cmath>
#include <vector>

#include "shared/config/value.h"
#include "shared/litellm/draft.h"

namespace aurora::litellm {
namespace {

constexpr double kRateMax = 1e12;
constexpr double kBudgetMaxUsd = 1e9;

// "" = Aurora has no period of this length.
std::string_view PeriodOf(const std::string& duration) {
  constexpr std::pair<std::string_view, std::string_view> kPeriods[] = {
      {"", "total"},      {"1h", "hour"},   {"60m", "hour"},  {"3600s", "hour"}, {"hourly", "hour"},
      {"1d", "day"},      {"24h", "day"},   {"daily", "day"}, {"7d", "week"},    {"1w", "week"},
      {"weekly", "week"}, {"30d", "month"}, {"31d", "month"}, {"1mo", "month"},  {"monthly", "month"}};
  for (const auto& [theirs, ours] : kPeriods) {
    if (duration == theirs) {
      return ours;
    }
  }
  return "";
}

// Returns the shortest period that is not shorter than the duration, so that the budget allows no more than before.
std::string_view PeriodNotBelow(const std::string& duration) {
  constexpr int64_t kHourS = 3600;
  constexpr int64_t kDayS = 24 * kHourS;
  constexpr std::pair<std::string_view, int64_t> kUnits[] = {
      {"s", 1}, {"m", 60}, {"h", kHourS}, {"d", kDayS}, {"w", 7 * kDayS}};
  constexpr std::pair<std::string_view, int64_t> kPeriods[] = {
      {"hour", kHourS}, {"day", kDayS}, {"week", 7 * kDayS}, {"month", 30 * kDayS}};

  const size_t digits = std::min(duration.find_first_not_of("0123456789"), duration.size());
  const int64_t count = config::ParseInt(duration.substr(0, digits)).value_or(0);
  for (const auto& [unit, unit_s] : kUnits) {
    for (const auto& [period, period_s] : kPeriods) {
      if (duration.substr(digits) == unit && count > 0 && count <= period_s / unit_s) {
        return period;
      }
    }
  }
  return "total";
}

bool IsSetToSomething(const Node& node) {
  if (node.is_object()) {
    return !node.Members().empty();
  }
  return node.is_list() ? !node.Elements().empty() : node.present();
}

void SayAllowsNothing(const Node& node) {
  node.Say(Severity::kChanged, "allows nothing: the key is imported as disabled, or each key of the team or member");
}

// The amount replaces that of an earlier import, so a second import adds only the difference.
void ReadSpend(const Node& holder, const Node& spend, bool resets, Json& budget) {
  const std::optional<double> usd = spend.Number();
  if (!usd.has_value()) {
    return;
  }
  budget["imported_usd"] = BudgetAmount(std::ceil(std::max(*usd, 0.0) * 1e6 - 1e-3) / 1e6);
  if (const std::string until = holder["budget_reset_at"].Text().value_or(""); resets && *usd > 0 && !until.empty()) {
    budget["imported_until"] = WithZone(until);
  }
}

void AddBudget(const Node& holder, const Node& spend, double usd, const std::string& scope, Draft& draft) {
  const Node duration = holder["budget_duration"];
  const std::string text = duration.Text().value_or(duration.present() ? "?" : "");
  std::string_view period = PeriodOf(text);
  if (period.empty()) {
    period = PeriodNotBelow(text);
    holder["max_budget"].Say(Severity::kChanged, "gets the period " + std::string(period) +
                                                     ", because Aurora has none of its length; adjust it with "
                                                     "aurora-ctl budgets set");
  }
  Json budget = Json::object({{"limit_usd", BudgetAmount(usd)}});
  ReadSpend(holder, spend, period != "total", budget);
  draft.Add("Budget", scope + "@" + std::string(period), std::move(budget));
  if (holder["budget_duration"].Text() == "31d") {  // LiteLLM aligns only 30d with the calendar
    holder["budget_duration"].Say(Severity::kChanged, "becomes a calendar month, so the budget restarts on the 1st");
  }
  if (usd > kBudgetMaxUsd) {
    holder["max_budget"].Say(Severity::kChanged, "is lowered to the largest budget, 1000000000 USD");
  }
}

}  // namespace

std::string WithZone(const std::string& time) {
  const size_t colon = time.find(':');
  return colon == std::string::npos || time.find_first_of("Zz+-", colon) != std::string::npos ? time : time + "Z";
}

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

void ReadBudget(const Node& holder, const Node& spend, const std::string& scope, Draft& draft) {
  holder["budget_duration"].Ignore();  // it means nothing without an amount
  const std::optional<double> usd = holder["max_budget"].Number();
  if (usd.has_value() && *usd <= 0) {
    spend.Ignore();
    // Under its own period, so that a later import with another amount replaces it.
    const std::string_view period = PeriodOf(holder["budget_duration"].Text().value_or(""));
    draft.Add("Budget", scope + "@" + std::string(period.empty() ? "total" : period), Json::object({{"limit_usd", 0}}));
  } else if (usd.has_value()) {
    AddBudget(holder, spend, *usd, scope, draft);
  }
}

bool CarriesLimits(const Node& holder) {
  const Node tier = holder["litellm_budget_table"];
  std::vector<Node> lost = {holder["model_max_budget"], holder["budget_limits"], tier["model_max_budget"]};
  for (const char* name : {"max_budget", "rpm_limit", "tpm_limit", "max_parallel_requests"}) {
    lost.push_back(tier[name]);
    if (!holder[name].Number().has_value()) {
      lost.push_back(holder[name]);
    }
  }

  std::erase_if(lost, [](const Node& node) { return !IsSetToSomething(node); });
  for (const Node& node : lost) {
    SayDisabledWithout(node);
  }
  return lost.empty();
}

void SayDisabledWithout(const Node& restriction) {
  restriction.Skip(Severity::kProtection,
                   "is not imported, so the key is imported as disabled, or each key of the team or member; set what "
                   "replaces it, and then enable the key");
}

// A value that is no boolean blocks, and is reported as unread.
bool IsBlocked(const Node& holder) {
  return holder["blocked"].present() && holder["blocked"].Bool() != false;
}

void ReadProxyLimits(Draft& draft) {
  const Node general = draft.sections.Object("general_settings");
  if (draft.source.has_proxy()) {  // the models of its database are imported
    general["store_model_in_db"].Ignore();
  }
  general["store_model_in_db"].IgnoreIfOff();
  const Node holder = draft.litellm_settings["max_budget"].present() ? draft.litellm_settings : general;
  if (holder["max_budget"].Number() > 0.0) {
    ReadBudget(holder, Node(), "path:/", draft);
  } else if (holder["max_budget"].Number().has_value()) {
    holder["budget_duration"].Ignore();
    holder["max_budget"].Say(Severity::kInfo, "is not above 0, which LiteLLM treats as no budget");
  }
  if (const std::optional<std::string> zone = draft.variables.Text(draft.litellm_settings["timezone"])) {
    draft.Add("Calendar", "default", Json::object({{"time_zone", *zone}}));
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
