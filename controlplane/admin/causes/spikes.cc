#include "controlplane/admin/causes/spikes.h"

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <ranges>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/civil_time.h"

namespace aurora::causes {
namespace {

// The third most expensive day is a working day whenever the team has worked for three, and is no earlier spike.
constexpr size_t kUsualRank = 3;
constexpr int64_t kSpikeTimes = 3;
constexpr int64_t kSpikeNanoUsdMin = 20'000'000'000;
constexpr int64_t kRecentDays = 3;
constexpr int kNamedCauses = 3;

bool IsWeekend(int64_t day_s) {
  return absl::GetWeekday(absl::CivilSecond() + day_s) >= absl::Weekday::saturday;
}

std::string SpikeDollars(int64_t nano_usd) {
  return absl::StrFormat("$%.2f", static_cast<double>(std::abs(nano_usd)) / 1e9);
}

}  // namespace

std::vector<Spike> FindSpikes(const sums::Groups& groups, int64_t today_s) {
  const auto cost_of = [&groups](const std::string& team, int64_t day_s) {
    const auto found = groups.find({team, sums::TimeLabel(sums::TimeUnit::kDay, day_s)});
    return found == groups.end() ? 0 : found->second[sums::kCostNanoUsd];
  };

  std::vector<Spike> spikes;
  const std::string today = sums::TimeLabel(sums::TimeUnit::kDay, today_s);
  for (const auto& [values, sums] : groups) {
    const std::string& team = values.front();
    const int64_t cost = sums[sums::kCostNanoUsd];
    if (values.back() != today || cost < kSpikeNanoUsdMin || team.empty()) {
      continue;
    }

    std::vector<std::pair<int64_t, int64_t>> costs_and_days;
    for (int64_t day_s = today_s - kUsualDays * sums::kDayS; day_s < today_s; day_s += sums::kDayS) {
      costs_and_days.emplace_back(cost_of(team, day_s), day_s);
    }
    std::ranges::sort(costs_and_days, std::greater());
    const auto [usual, usual_day_s] = costs_and_days[kUsualRank - 1];

    // A level that the team has reached in the last days, such as before a weekend, is not reported again.
    const bool is_known = std::ranges::any_of(costs_and_days, [&](const auto& one) {
      return one.second >= today_s - kRecentDays * sums::kDayS && one.first >= cost / 2;
    });
    const auto working_days =
        std::ranges::count_if(costs_and_days, [](const auto& one) { return one.first > 0 && !IsWeekend(one.second); });
    const bool has_usual_day = std::cmp_greater_equal(working_days, kUsualRank);
    const bool is_far_above = cost / kSpikeTimes >= usual && cost - usual >= kSpikeNanoUsdMin;
    if (has_usual_day && is_far_above && !is_known) {
      spikes.push_back({team, today_s, cost, usual_day_s, usual});
    }
  }
  return spikes;
}

std::string SpikeMessage(const Spike& spike, const v1::CompareUsageResponse& compared) {
  std::string message = absl::StrCat(spike.team, " on ", sums::TimeLabel(sums::TimeUnit::kDay, spike.day_s),
                                     " is far above its usual day: ", SpikeDollars(spike.cost), " so far, against ",
                                     SpikeDollars(spike.usual_cost), " on ",
                                     sums::TimeLabel(sums::TimeUnit::kDay, spike.usual_day_s), ".");
  const char* separator = " Causes: ";
  for (const v1::CostCause& cause : compared.causes() | std::views::take(kNamedCauses)) {
    absl::StrAppend(&message, std::exchange(separator, "; "), cause.nano_usd() < 0 ? "-" : "+",
                    SpikeDollars(cause.nano_usd()), " ", cause.user_path(), cause.user_path().empty() ? "" : " ",
                    cause.text());
  }
  return message;
}

}  // namespace aurora::causes
