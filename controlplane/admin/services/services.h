// Services: owns the services of a node, and starts, ticks and stops them together.
// Source: docs/internals/architecture.md#services. Thread: that of service::Service; the other methods on any.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "controlplane/admin/audit_copies/marks.h"
#include "controlplane/admin/audit_copies/own_log.h"
#include "controlplane/admin/budgets/reconciler.h"
#include "controlplane/admin/services/handover.h"
#include "controlplane/admin/usage_copies/erasure_keeper.h"
#include "controlplane/admin/usage_copies/index_keeper.h"
#include "controlplane/admin/usage_copies/keeper.h"
#include "controlplane/changes/copies/keeper.h"
#include "controlplane/changes/watch/failure_watch.h"

namespace aurora::admin {

class Services final : public service::Service {
 public:
  // The copies of usage and audit logs are used only on `queries`. Stop it before this object is destroyed.
  Services(service::Deps deps, service::Executor& queries, NewReversion new_reversion);

  void Start(peers::Dispatcher& calls) override;
  void Tick(int64_t now_ms) override;
  void Stop() override;

  // Call this before the node leaves its cluster. The hubs fetch its records, and those that it keeps of others.
  void HandOver(std::function<void()> done);
  // Has the hubs fetch the usage totals that this node has changed.
  void SpreadTotals(std::function<void()> done) { handover_.Run(/*attempts=*/1, std::move(done)); }
  // Returns a reply that first completes the repricing in the cluster, if it gets the last page.
  Reply<v1::RepriceUsageResponse> AfterReprice(Reply<v1::RepriceUsageResponse> reply);

  UsageKeeper& usage() { return usage_; }
  ErasureKeeper& erasures() { return erasures_; }
  BudgetReconciler& budgets() { return budgets_; }
  OwnAuditLog& own_audit() { return own_audit_; }
  AuditKeeper& audit() { return audit_; }
  ChangeKeeper& changes() { return changes_; }
  FailureWatch& failures() { return failures_; }

 private:
  const service::Deps deps_;
  OwnAuditLog own_audit_{deps_};
  AuditKeeper audit_;
  AuditMarks marks_;
  UsageKeeper usage_;
  IndexKeeper log_index_{deps_};
  Handover handover_{deps_, usage_, audit_};
  BudgetReconciler budgets_{deps_, usage_};
  ChangeKeeper changes_{deps_};
  FailureWatch failures_;
  ErasureKeeper erasures_{deps_};

  // Each service uses only earlier ones, so they stop in reverse order.
  const std::vector<service::Service*> all_ = {&own_audit_, &audit_,   &marks_,   &usage_,    &log_index_,
                                               &handover_,  &budgets_, &changes_, &failures_, &erasures_};
};

}  // namespace aurora::admin
