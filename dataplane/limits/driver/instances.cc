// Driver: the instances of defaults, which loops pin for the time of a request.
#include <algorithm>

#include "dataplane/limits/config/limit_id.h"
#include "dataplane/limits/driver/driver.h"

namespace aurora::limits {

bool Driver::Pin(std::span<model::CountedLimit> instances) {
  for (model::CountedLimit& instance : instances) {
    instance.id = snapshot::InstanceIdOf(instance, *instance.path);
  }
  const std::lock_guard lock(mu_);
  for (size_t i = 0; i < instances.size(); ++i) {
    const std::optional<quota::Index> place = keeper_->Pin({instances[i].id, instances[i].ledger_max()});
    if (!place.has_value()) {
      for (const model::CountedLimit& pinned : instances.first(i)) {
        keeper_->Unpin(pinned.place);
      }
      return false;
    }
    instances[i].place = *place;
  }
  return true;
}

void Driver::Unpin(std::span<const model::CountedLimit> instances) {
  const std::lock_guard lock(mu_);
  for (const model::CountedLimit& instance : instances) {
    keeper_->Unpin(instance.place);
  }
}

void Driver::Alert(const model::CountedLimit& instance, int percent) {
  const std::lock_guard lock(mu_);
  alerts_.Add(instance, percent, keeper_->BalanceOf(clock_.Now(), instance.id), uv::Loop::Now());
}

std::vector<BudgetNews> Driver::TakeAlerts() {
  const std::lock_guard lock(mu_);
  std::vector<BudgetNews> alerts = alerts_.Take();
  for (BudgetNews& alert : alerts) {
    // Its request has been charged by now. The totals of a leaf may still lack it.
    alert.spent = std::max(alert.spent, keeper_->BalanceOf(clock_.Now(), alert.limit.id).spent());
  }
  return alerts;
}

}  // namespace aurora::limits
