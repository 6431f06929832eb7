// BudgetWatch: says once when a budget is nearly or completely spent, and how much of each one is.
// Source: aurora.v1.BudgetSpec.alert_percent. Pure. Thread: one. Memory: an entry for each budget.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/base/types/counted_limit.h"
#include "shared/base/time.h"

namespace aurora::limits {

struct BudgetNews {
  std::string_view type;  // of the event: budget_alert, budget_spent
  std::string text;       // one line for operators
};

// `name`: "path:/team@month". `percent`: how much of it is spent.
BudgetNews NewsOf(const std::string& name, const model::CountedLimit& limit, int percent);

struct BudgetUse {
  std::string name;  // of the Budget: "path:/team@month"
  double spent = 0;  // its part; 1 = all
};

class BudgetWatch {
 public:
  using Left = std::function<int64_t(const model::CountedLimit& limit)>;  // micro-USD

  // The first look tells nothing: an earlier run told it. `limits` may be null.
  std::vector<BudgetNews> Look(const model::SharedLimits* limits, const Left& left);
  bool looked() const { return looked_; }
  // As of the last look.
  const std::vector<BudgetUse>& uses() const { return uses_; }

 private:
  void LookAt(const std::string& name, const model::CountedLimit& limit, int64_t left, std::vector<BudgetNews>& news);

  std::vector<BudgetUse> uses_;
  std::map<uint64_t, int> told_;  // by limit: the largest percentage that was told in this period
  bool looked_ = false;
};

// The alerts of instances of defaults. Requests that run at the same time report the same crossing, which counts once.
// Bounds: kRecentMax alerts within kRepeatAfter; further ones are dropped.
class InstanceAlerts {
 public:
  static constexpr size_t kRecentMax = 500;
  static constexpr Duration kRepeatAfter = Duration::Seconds(600);

  void Add(const model::CountedLimit& instance, int percent, Instant now);
  std::vector<BudgetNews> Take() { return std::exchange(news_, {}); }

 private:
  std::map<std::pair<uint64_t, bool>, Instant> recent_;  // by limit, and whether it is exhausted
  std::vector<BudgetNews> news_;
};

}  // namespace aurora::limits
