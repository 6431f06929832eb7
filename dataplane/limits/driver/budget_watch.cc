#include "dataplane/limits/driver/budget_watch.h"

#include <algorithm>
#include <utility>

#include "dataplane/limits/admission/words.h"

namespace aurora::limits {

BudgetNews NewsOf(const std::string& name, const model::CountedLimit& limit, int percent) {
  const std::string most = charges::UsdText(limit.max) + " USD";
  if (percent < 100) {
    return {"budget_alert", "budget " + name + ": " + std::to_string(percent) + " % of its " + most + " is spent"};
  }
  return {"budget_spent", "budget " + name + ": all of its " + most +
                              " is spent; its requests are rejected until the next " +
                              std::string(charges::NameOf(limit.window))};
}

void InstanceAlerts::Add(const model::CountedLimit& instance, int percent, Instant now) {
  std::erase_if(recent_, [now](const auto& entry) { return now - entry.second > kRepeatAfter; });
  if (recent_.size() < kRecentMax && recent_.emplace(std::pair(instance.id, percent == 100), now).second) {
    news_.push_back(
        NewsOf("path:" + *instance.path + "@" + std::string(charges::NameOf(instance.window)), instance, percent));
  }
}

std::vector<BudgetNews> BudgetWatch::Look(const model::SharedLimits* limits, const Left& left) {
  std::vector<BudgetNews> news;
  uses_.clear();
  const std::map<uint64_t, int> before = std::exchange(told_, {});  // budgets that are gone are forgotten
  if (limits != nullptr) {
    for (const auto& [prefix, table] : {std::pair("key:", &limits->by_key), std::pair("path:", &limits->by_path)}) {
      for (const auto& [name, list] : *table) {
        for (const model::CountedLimit& limit : list) {
          if (limit.unit == model::LimitUnit::kMicroUsd && limit.max > 0) {
            const auto told = before.find(limit.id);
            told_[limit.id] = told == before.end() ? 0 : told->second;
            LookAt(prefix + std::string(name) + "@" + std::string(charges::NameOf(limit.window)), limit, left(limit),
                   news);
          }
        }
      }
    }
  }
  looked_ = true;
  return news;
}

void BudgetWatch::LookAt(const std::string& name, const model::CountedLimit& limit, int64_t left,
                         std::vector<BudgetNews>& news) {
  const double spent = 1 - static_cast<double>(left) / static_cast<double>(limit.max);
  uses_.push_back({name, spent});
  const auto percent = static_cast<int>(spent * 100);
  const int reached = percent >= 100 ? 100 : limit.alert_percent > 0 && percent >= limit.alert_percent ? percent : 0;
  int& told = told_[limit.id];
  if (percent < told / 2) {  // a new period; refunds are smaller
    told = 0;
  }
  const bool alert = reached == 100 ? told < 100 : reached > 0 && told == 0;
  if (alert && looked_) {
    news.push_back(NewsOf(name, limit, percent));
  }
  if (alert) {
    told = reached;
  }
}

}  // namespace aurora::limits
