// Limits and budgets of the process: who counts them, and what operators are told.
#include <utility>

#include "dataplane/main/process.h"
#include "shared/log/log.h"

namespace aurora::server {

void Process::StartLimits() {
  limits::DriverOptions options;
  options.loops = LoopCount(config_.server);
  options.rules = {.policy = static_cast<quota::Policy>(config_.quota.policy),
                   .burst = config_.quota.burst,
                   .one_admits = gated(),
                   .keep_lost = config_.quota.keep_lost};
  options.totals = config_.storage.state_dir + "/limits.db";
  options.traffic = config_.storage.state_dir + "/traffic.db";
  if (config_.cluster.enabled) {
    options.socket = config_.storage.runtime_dir + "/limits.sock";
  }
  options.on_hint = [this](const health::Hint& hint) {
    const std::lock_guard lock(mutex_);
    if (reader_ != nullptr) {  // else the workers are not there yet, or not any more
      HearHint(hint);
    }
  };
  limits_ = std::make_unique<limits::Driver>(std::move(options));
}

void Process::WatchBudgets() {
  const auto report = [this](limits::BudgetNews& news) {
    log::Warn(news.text, {{"event", news.type}});
    metering_->SaveEvent("warning", std::string(news.type), std::move(news.text));
  };
  for (limits::BudgetNews& news : limits_->TakeAlerts()) {
    report(news);
  }
  std::shared_ptr<const model::Snapshot> snapshot;
  {
    const std::lock_guard lock(mutex_);
    if (published_.empty() || !limits_->ready() || limits_->hub() != nullptr) {
      return;
    }
    snapshot = published_.back();
  }
  quota::Words& words = limits_->words();
  const auto left = [&words](const model::CountedLimit& limit) { return words[limit.place].Unspent(); };
  for (limits::BudgetNews& news : budget_watch_.Look(snapshot->shared_limits.get(), left)) {
    if (limits_->speaks()) {
      report(news);
    }
  }
  metrics_->SetLimits(limits_->counts(), budget_watch_.uses());
}

}  // namespace aurora::server
