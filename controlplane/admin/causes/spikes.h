// Decides whose day is far above its usual one. Source: docs/reference/spend.md#spikes. Thread: pure. Units: nano-USD,
// and Unix seconds at the start of a UTC day.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "aurora/v1/admin.pb.h"
#include "controlplane/admin/sums/grouping.h"

namespace aurora::causes {

inline constexpr std::string_view kWatchedBy = "nearest_team,day";
inline constexpr int64_t kUsualDays = 14;

struct Spike {
  std::string team;
  int64_t day_s = 0;
  int64_t cost = 0;
  int64_t usual_day_s = 0;
  int64_t usual_cost = 0;
};

// The groups are by kWatchedBy, and cover today and the kUsualDays before it.
std::vector<Spike> FindSpikes(const sums::Groups& groups, int64_t today_s);
// It begins with the team and the day, by which the reports of several hubs are known to be the same.
std::string SpikeMessage(const Spike& spike, const v1::CompareUsageResponse& compared);

}  // namespace aurora::causes
