#include "shared/litellm/prices/conditions.h"

#include <cmath>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "shared/litellm/prices/rates.h"

namespace aurora::litellm {
namespace {

// The factor by which all off-peak rates differ from the regular ones.
std::optional<double> CommonFactorOf(const Json& entry, const Json& off_peak) {
  std::optional<double> common;
  for (const auto& rate : off_peak.items()) {
    const Json& regular = MemberOf(entry, rate.key());
    if (rate.key() == "hours_utc" || rate.key() == "windows") {
      continue;
    }
    if (!rate.value().is_number() || !regular.is_number() || regular <= 0) {
      return std::nullopt;
    }
    const double factor = std::round(rate.value().get<double>() / regular.get<double>() * 1e4) / 1e4;
    if (common.value_or(factor) != factor || factor < 0.01 || factor > 1) {
      return std::nullopt;
    }
    common = factor;
  }
  return common;
}

// `hours`: such as "14:00-00:00". False: it has another form.
bool AddOffPeakPeriod(const Json& days, const Json& hours, double multiplier, Json& periods) {
  Json period = Json::object();
  if (days == Json::array({1, 2, 3, 4, 5})) {
    period["days"] = "weekdays";
  } else if (days == Json::array({6, 7})) {
    period["days"] = "weekend";
  } else if (!days.is_null()) {
    return false;
  }

  const std::string text = hours.is_string() ? hours.get<std::string>() : "";
  if (text.size() != 11 || text.substr(2, 4) != ":00-" || !text.ends_with(":00")) {
    return false;
  }
  for (const auto& [field, digits] : {std::pair{"from_hour", text.substr(0, 2)}, {"until_hour", text.substr(6, 2)}}) {
    uint32_t hour = 0;
    if (!absl::SimpleAtoi(digits, &hour) || hour > 23) {
      return false;
    }
    if (hour > 0) {
      period[field] = hour;
    }
  }
  period["multiplier"] = multiplier;
  periods.push_back(std::move(period));
  return true;
}

}  // namespace

Json SurchargesOf(const Json& entry) {
  const Json& at_openai = MemberOf(entry, "regional_processing_uplift_multiplier_us");
  const Json& at_anthropic = MemberOf(MemberOf(entry, "provider_specific_entry"), "us");
  Json surcharges = Json::array();
  for (const auto& [region, multiplier] : {std::pair{"us", at_openai.is_null() ? at_anthropic : at_openai},
                                           {"eu", MemberOf(entry, "regional_processing_uplift_multiplier_eu")},
                                           {"fedramp", MemberOf(entry, "fedramp_uplift_multiplier")},
                                           {"regional", MemberOf(entry, "regional_endpoint_uplift_multiplier")}}) {
    if (multiplier.is_number() && multiplier > 1 && multiplier <= 10) {
      surcharges.push_back(Json::object({{"region", region}, {"multiplier", multiplier}}));
    }
  }
  return surcharges;
}

std::optional<Json> OffPeakOf(const Json& entry) {
  constexpr size_t kPeriodsMax = 16;  // the bound of PricingSpec.off_peak
  const Json& off_peak = MemberOf(entry, "off_peak_pricing");
  Json periods = Json::array();
  if (off_peak.is_null()) {
    return periods;
  }
  const std::optional<double> multiplier = CommonFactorOf(entry, off_peak);
  if (!multiplier.has_value()) {
    return std::nullopt;
  }

  // Iterating over a single text visits that text.
  for (const Json& window : off_peak.contains("windows") ? off_peak["windows"] : Json::array({off_peak})) {
    for (const Json& hours : MemberOf(window, "hours_utc")) {
      if (!AddOffPeakPeriod(MemberOf(window, "weekdays"), hours, *multiplier, periods)) {
        return std::nullopt;
      }
    }
  }
  return periods.size() <= kPeriodsMax ? std::optional(periods) : std::nullopt;
}

}  // namespace aurora::litellm
