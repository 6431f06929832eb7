// PriceWiring: reports models and operations that have no price, and recalculates past costs.
// Thread: the main thread, except where noted. Units: costs in nano-USD. Bounds: the first 1000 models without a price
// are logged. Errors: repricing fails for a malformed range, without a policy, or if traffic.db fails.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "dataplane/limits/driver/budget_corrector.h"
#include "dataplane/main/control_calls.h"
#include "dataplane/main/metering_wiring.h"
#include "dataplane/main/operation_events.h"
#include "dataplane/main/published_snapshots.h"
#include "dataplane/main/unpriced_models.h"

namespace aurora::server {

class PriceWiring {
 public:
  PriceWiring(const PublishedSnapshots& snapshots, const MeteringWiring& metering, limits::BudgetCorrector& budgets,
              ControlCalls& calls);

  // On the metering thread.
  void ReportUnpriced(const model::UsageRecord& record);
  // Call this on every tick.
  void SaveUnpriced();

 private:
  std::shared_ptr<const model::Snapshot> SnapshotWithCatalog() const;  // null: there is none
  void ReportModel(const model::UsageRecord& record);
  void ServeReprice(const DataPlaneCall& call, const channel::Reply& reply) const;
  void ServeRepriceBatches(const DataPlaneCall& call, const channel::Reply& reply) const;
  void ServeRates(const DataPlaneCall& call, const channel::Reply& reply) const;

  struct Repricing;
  absl::StatusOr<Repricing> BeginRepricing(const DataPlaneCall::Reprice& asked) const;
  // Replies with `response` once the budgets have the changes.
  void CorrectBudgets(std::vector<limits::CostChange> changes, const channel::Result& response,
                      const channel::Reply& reply) const;

  const PublishedSnapshots& snapshots_;
  const MeteringWiring& metering_;
  limits::BudgetCorrector& budgets_;
  UnpricedModels unpriced_in_budgets_;
  OperationEvents operations_;
  std::set<std::string> unpriced_;  // the models already reported; of the metering thread
};

}  // namespace aurora::server
