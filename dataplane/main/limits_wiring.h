// LimitsWiring: rate limits and budgets. It runs the driver that counts them (docs/internals/ledger.md), and reports
// budgets that run out.
// Thread: the main thread; the driver has its own, which also passes the hints of other nodes to the loops. Errors:
// logged by the driver. Always: it outlives the loops.
#pragma once

#include <atomic>
#include <memory>
#include <span>

#include "dataplane/limits/driver/budget_corrector.h"
#include "dataplane/limits/driver/budget_labels.h"
#include "dataplane/limits/driver/budget_watch.h"
#include "dataplane/limits/driver/driver.h"
#include "dataplane/main/capacity_wiring.h"
#include "dataplane/main/metering_wiring.h"
#include "dataplane/main/process_metrics.h"
#include "dataplane/main/published_snapshots.h"
#include "dataplane/main/workers.h"
#include "shared/config/config.h"

namespace aurora::server {

quota::Rules QuotaRulesOf(const config::Config& config);

class LimitsWiring {
 public:
  LimitsWiring(const config::Config& config, size_t loops, Workers& workers, const PublishedSnapshots& snapshots,
               MeteringWiring& metering, CapacityWiring& capacity);

  void Wire(Worker::Options& worker) const;
  // Call this each second, and on every tick until watched_budgets().
  void WatchBudgets(ProcessMetrics& metrics);
  bool watched_budgets() const { return budget_watch_.looked(); }

  limits::Driver& driver() const { return *driver_; }
  limits::BudgetCorrector& corrector() const { return *corrector_; }

 private:
  void Report(std::span<const limits::BudgetNews> news, const model::Snapshot& snapshot) const;

  const Duration park_;
  const PublishedSnapshots& snapshots_;
  const MeteringWiring& metering_;
  limits::BudgetWatch budget_watch_;
  limits::BudgetLabels budget_labels_;
  std::atomic<uint64_t> usage_rows_{0};  // A copy for the driver, which starts before the writer.
  std::unique_ptr<limits::Driver> driver_;
  std::unique_ptr<limits::BudgetCorrector> corrector_;
};

}  // namespace aurora::server
