#include "dataplane/main/limits_wiring.h"

#include <utility>

#include "dataplane/limits/driver/budget_messages.h"
#include "dataplane/main/failover_wiring.h"
#include "shared/log/log.h"

namespace aurora::server {

quota::Rules QuotaRulesOf(const config::Config& config) {
  return {.policy = static_cast<quota::Policy>(config.quota.policy),
          .burst = config.quota.burst,
          .one_admits = NeedsLease(config.cluster) && !config.cluster.AllowsStandIn(),
          .keep_lost = config.quota.keep_lost};
}

LimitsWiring::LimitsWiring(const config::Config& config, size_t loops, Workers& workers,
                           const PublishedSnapshots& snapshots, MeteringWiring& metering, CapacityWiring& capacity)
    : park_(config.quota.park), snapshots_(snapshots), metering_(metering) {
  limits::DriverOptions options;
  options.loops = loops;
  options.rules = QuotaRulesOf(config);
  options.one_calls_providers = NeedsLease(config.cluster);
  options.totals = config.storage.state_dir + "/limits.db";
  options.traffic = config.storage.state_dir + "/traffic.db";
  options.sessions = config.storage.state_dir + "/sessions.counts";
  if (config.cluster.enabled) {
    options.socket = config.storage.runtime_dir + "/limits.sock";
  }
  options.usage_clock = &metering.clock();
  options.usage_rows = [this] { return usage_rows_.load(); };
  options.on_hint = [&workers](const health::Hint& hint) { workers.HearFromNode(hint); };
  capacity.Wire(options);
  driver_ = std::make_unique<limits::Driver>(std::move(options));
  corrector_ = std::make_unique<limits::BudgetCorrector>(*driver_);
  capacity.SendThrough(*driver_);
}

void LimitsWiring::Wire(Worker::Options& worker) const {
  worker.words = &driver_->words();
  worker.keeper = driver_.get();
  worker.park = park_;
  worker.on_rest = [driver = driver_.get()](bool resting) { driver->SetLoopResting(resting); };
}

void LimitsWiring::Report(std::span<const limits::BudgetNews> news, const model::Snapshot& snapshot) const {
  const std::vector<limits::BudgetMessage> messages = limits::MessagesOf(news, snapshot);
  for (size_t i = 0; i < news.size(); ++i) {
    log::Warn(messages[i].text, {{"event", news[i].type()}});
    metering_.writer().SaveEvent("warning", std::string(news[i].type()), messages[i].text + "\n" + messages[i].details);
  }
}

void LimitsWiring::WatchBudgets(ProcessMetrics& metrics) {
  usage_rows_ = metering_.writer().counters().written;
  driver_->WithLedger([](quota::Keeper&, const quota::Moment&) {});  // A keeper that rests notices the end of a period.

  const limits::LeafState leaf = driver_->leaf_state();
  metrics.SetLeaf(leaf.divisor, leaf.totals_at);
  const std::shared_ptr<const model::Snapshot> snapshot = snapshots_.Latest();
  if (snapshot == nullptr) {
    return;
  }
  Report(driver_->TakeAlerts(), *snapshot);
  if (!driver_->ready() || driver_->hub() != nullptr) {
    return;
  }
  const std::vector<limits::BudgetNews> news = budget_watch_.Look(
      snapshot->shared_limits.get(),
      {.left = [this](const model::CountedLimit& limit) { return driver_->words()[limit.place].Unspent(); },
       .balance = [this](const model::CountedLimit& limit) { return limits::BalanceOf(*driver_, limit); }});
  if (driver_->speaks()) {
    Report(news, *snapshot);
  }
  metrics.SetLimits(driver_->counts(), budget_labels_.Apply(budget_watch_.uses(), *snapshot));
}

}  // namespace aurora::server
