#include "dataplane/limits/driver/budget_watch.h"

#include <algorithm>
#include <utility>

#include "dataplane/limits/admission/words.h"

namespace aurora::limits {

int PercentOf(const model::CountedLimit& limit, int64_t spent) {
  return limit.max <= 0 ? 100 : static_cast<int>(std::clamp<int64_t>(spent, 0, limit.max) * 100 / limit.max);
}

int ThresholdOf(const model::CountedLimit& limit, int64_t spent) {
  const int percent = PercentOf(limit, spent);
  return percent == 100 ? 100 : percent >= limit.alert_percent ? limit.alert_percent : 0;
}

std::string BudgetName(const model::CountedLimit& limit, std::string_view key_id) {
  return (limit.path == nullptr ? "key:" + std::string(key_id) : "path:" + *limit.path) + "@" +
         std::string(limit.model_budget().empty() ? charges::NameOf(limit.window) : limit.model_budget());
}

void InstanceAlerts::Add(const model::CountedLimit& instance, int percent, const quota::Balance& balance, Instant now) {
  std::erase_if(recent_, [now](const auto& entry) { return now - entry.second > kRepeatAfter; });
  const Crossing crossing(instance.id, percent == 100 ? 100 : instance.alert_percent, instance.max, balance.period,
                          balance.reduction);
  if (recent_.size() < kRecentMax && recent_.emplace(crossing, now).second) {
    news_.push_back({instance, "", percent, instance.max * percent / 100, balance.period});
  }
}

std::vector<BudgetNews> BudgetWatch::Look(const model::SharedLimits* limits, const Ledger& ledger) {
  std::vector<BudgetNews> news;
  previous_ = std::exchange(reported_, {});  // budgets that are gone are forgotten
  if (limits != nullptr) {
    for (const auto* table : {&limits->by_key, &limits->by_path}) {
      for (const auto& [name, list] : *table) {
        for (const model::CountedLimit& limit : list) {
          LookAt(limit, limit.path == nullptr ? name : std::string_view(), ledger, news);
        }
      }
    }
  }
  KeepFullest();
  looked_ = true;
  return news;
}

void BudgetWatch::KeepFullest() {
  const auto is_nearly_spent = [](const Fill& fill) {
    const int percent = fill.limit->alert_percent;
    return 100 * fill.spent >= (percent == 0 ? kNearlySpentPercent : std::min(percent, kNearlySpentPercent));
  };
  const auto nearly_spent = static_cast<size_t>(std::ranges::count_if(fills_, is_nearly_spent));
  const size_t kept = std::min(std::clamp(nearly_spent, kUsesUsually, kUsesMax), fills_.size());
  const auto end = fills_.begin() + static_cast<ptrdiff_t>(kept);

  // The id decides between equal ones, so that their series do not come and go.
  const auto rank = [&](const Fill& fill) { return std::tuple(is_nearly_spent(fill), fill.spent, fill.limit->id); };
  std::ranges::nth_element(fills_, end, std::greater(), rank);
  std::ranges::sort(fills_.begin(), end, std::greater(), rank);
  uses_.clear();
  std::for_each(fills_.begin(), end, [this](const Fill& fill) {
    uses_.push_back({BudgetName(*fill.limit, fill.key_id), fill.spent, fill.limit->path});
  });
  fills_.clear();
}

void BudgetWatch::LookAt(const model::CountedLimit& limit, std::string_view key_id, const Ledger& ledger,
                         std::vector<BudgetNews>& news) {
  if (limit.unit != model::LimitUnit::kMicroUsd || limit.max <= 0) {
    return;
  }
  const int64_t spent = limit.max - ledger.left(limit);
  fills_.push_back({&limit, key_id, static_cast<double>(spent) / static_cast<double>(limit.max)});
  const auto found = previous_.find(limit.id);
  Reported last = found == previous_.end() ? Reported() : found->second;
  if (last.threshold == 0 && ThresholdOf(limit, spent) == 0) {
    return;
  }
  quota::Balance balance = ledger.balance(limit);
  balance.base += limit.imported();
  if (balance.period != last.balance.period) {
    last.threshold = 0;
  } else if (limit.max != last.max || limit.alert_percent != last.alert_percent ||
             balance.reduction != last.balance.reduction) {
    // Without the requests since the last look, which may have used up the new room already.
    const int64_t after_change = last.balance.counted + balance.base - balance.reduction;
    last.threshold = std::min(last.threshold, ThresholdOf(limit, std::min(after_change, balance.spent())));
  }
  const int threshold = ThresholdOf(limit, balance.spent());
  if (threshold > last.threshold && looked_) {
    news.push_back({limit, std::string(key_id), PercentOf(limit, balance.spent()), balance.spent(), balance.period});
  }
  reported_[limit.id] = {std::max(threshold, last.threshold), limit.max, limit.alert_percent, balance};
}

}  // namespace aurora::limits
