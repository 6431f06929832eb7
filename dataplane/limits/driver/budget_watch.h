// BudgetWatch: reports when a budget is nearly or completely spent, and how much of each one is.
// Source: aurora.v1.BudgetSpec.alert_percent. Pure. Thread: one. Memory: an entry for each budget.
// Always: a threshold is reported again only after a new period, a change of the budget or a repricing has put the
// budget below it. A refunded estimate does not.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "dataplane/base/types/counted_limit.h"
#include "dataplane/limits/ledger/adjustments.h"
#include "shared/base/time.h"

namespace aurora::limits {

struct BudgetNews {
  model::CountedLimit limit;
  std::string key_id;  // "": it is the budget of a path
  int percent = 0;
  int64_t spent = 0;  // micro-USD
  uint32_t period = 0;

  std::string_view type() const { return percent < 100 ? "budget_alert" : "budget_spent"; }
};

// The highest threshold that is reached: 0, the limit's alert_percent or 100.
int ThresholdOf(const model::CountedLimit& limit, int64_t spent);
int PercentOf(const model::CountedLimit& limit, int64_t spent);
// "path:/team@month"
std::string BudgetName(const model::CountedLimit& limit, std::string_view key_id);

struct BudgetUse {
  std::string name;                                   // of the Budget: "path:/team@month"
  double spent = 0;                                   // its part; 1 = all
  std::shared_ptr<const std::string> path = nullptr;  // as in CountedLimit
};

class BudgetWatch {
 public:
  // Each becomes a series of the metrics.
  static constexpr size_t kUsesUsually = 500;
  static constexpr size_t kUsesMax = 5000;
  static constexpr int kNearlySpentPercent = 80;  // or the budget's own lower threshold

  struct Ledger {
    std::function<int64_t(const model::CountedLimit& limit)> left;  // micro-USD
    // It takes a lock, so it is called only for budgets that have reached a threshold.
    std::function<quota::Balance(const model::CountedLimit& limit)> balance;
  };

  // The first look tells nothing: an earlier run told it. `limits` may be null.
  std::vector<BudgetNews> Look(const model::SharedLimits* limits, const Ledger& ledger);
  bool looked() const { return looked_; }
  // As of the last look, the fullest first: all that are nearly spent, and then others up to kUsesUsually.
  const std::vector<BudgetUse>& uses() const { return uses_; }

 private:
  struct Reported {
    int threshold = 0;
    int64_t max = 0;  // this and the following as of the last look
    int alert_percent = 0;
    quota::Balance balance;
  };

  struct Fill {
    const model::CountedLimit* limit = nullptr;
    std::string_view key_id;
    double spent = 0;
  };

  void KeepFullest();
  void LookAt(const model::CountedLimit& limit, std::string_view key_id, const Ledger& ledger,
              std::vector<BudgetNews>& news);

  std::vector<Fill> fills_;  // only during a look
  std::vector<BudgetUse> uses_;
  std::map<uint64_t, Reported> reported_;  // by limit
  std::map<uint64_t, Reported> previous_;  // the same of the look before
  bool looked_ = false;
};

// The alerts of instances of defaults. Requests that run at the same time report the same crossing, which counts once.
// Bounds: kRecentMax alerts within kRepeatAfter; further ones are dropped.
class InstanceAlerts {
 public:
  static constexpr size_t kRecentMax = 500;
  static constexpr Duration kRepeatAfter = Duration::Seconds(600);

  void Add(const model::CountedLimit& instance, int percent, const quota::Balance& balance, Instant now);
  std::vector<BudgetNews> Take() { return std::exchange(news_, {}); }

 private:
  // The limit, its threshold, maximum, period and reduction.
  using Crossing = std::tuple<uint64_t, int, int64_t, uint32_t, int64_t>;

  std::map<Crossing, Instant> recent_;
  std::vector<BudgetNews> news_;
};

}  // namespace aurora::limits
