// BudgetReconciler: decides when a hub reconciles budgets with the usage report: after a write or a repricing, and then
// at growing intervals. Source: docs/internals/budget-reconciliation.md. Thread: any; passes run on a thread of its
// own, one at a time. Bounds: a caller waits for 2 s and one Tick at most. Errors: a failed pass is logged and
// repeated, and never fails a write.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "controlplane/admin/budgets/pass.h"
#include "controlplane/service/service.h"

namespace aurora::admin {

class BudgetReconciler final : public service::Service {
 public:
  BudgetReconciler(const service::Deps& deps, UsageKeeper& usage)
      : deps_(deps), usage_(usage), pass_(deps, usage, stopping_) {}
  ~BudgetReconciler() override { Stop(); }

  void Start(peers::Dispatcher& calls) override;
  void Tick(int64_t now_ms) override;
  // Replies to all callers that wait.
  void Stop() override;
  // Starts again with the shortest interval.
  void Hurry();

  // These return a reply that first reconciles the budgets which the call has changed.
  Reply<v1::PutEntityResponse> AfterPut(Reply<v1::PutEntityResponse> reply);
  Reply<v1::ApplyResponse> AfterApply(Reply<v1::ApplyResponse> reply);
  Reply<v1::SaveEditsResponse> AfterEdits(std::vector<std::string> budgets, Reply<v1::SaveEditsResponse> reply);
  Reply<v1::RepriceUsageResponse> AfterReprice(Reply<v1::RepriceUsageResponse> reply);
  // Another zone gives budgets other counters, which lack the usage of their periods.
  template <class Response>
  Reply<Response> AfterCalendar(Reply<Response> reply) {
    return [this, reply = std::move(reply)](const absl::StatusOr<Response>& written) {
      written.ok() ? Reconcile({}, [reply, written](const BudgetWarnings&) { reply(written); }) : reply(written);
    };
  }

 private:
  using Done = absl::AnyInvocable<void(BudgetWarnings)>;
  struct Waiter {
    uint64_t pass = 0;  // the number of the one that it waits for
    int64_t since_ms = 0;
    std::vector<std::string> names;
    Done done;
  };

  struct RecentWrite {
    std::vector<std::string> names;
    unsigned age_ticks = 0;
  };

  bool IsActive() const;
  void RepeatRecentWrites();  // requires mutex_
  // `names`: of written budgets; none: all budgets.
  void Reconcile(std::vector<std::string> names, Done done);
  void Schedule();  // requires mutex_
  void RunPass();
  void Release(const std::function<bool(const Waiter&)>& which, const absl::StatusOr<BudgetWarnings>& result);

  const service::Deps& deps_;
  const UsageKeeper& usage_;
  int64_t ticks_ = 0;  // on the thread of Tick
  std::atomic<bool> stopping_{false};
  BudgetPass pass_;
  absl::Status logged_;  // on the worker's thread

  std::mutex mutex_;  // guards the following, except the workers
  BudgetPass::Selection next_;
  std::vector<Waiter> waiters_;
  std::deque<RecentWrite> recent_;  // the oldest first
  uint64_t passes_ = 0;             // that have begun
  bool scheduled_ = false;
  bool running_ = false;
  int ticks_left_ = 1;  // until the next pass over all budgets
  int interval_ticks_ = 1;
  const std::unique_ptr<service::Executor> worker_ = deps_.new_executor(1, service::Priority::kNormal);
  // On worker_, the passes of two hubs would wait for each other.
  const std::unique_ptr<service::Executor> confirmations_ = deps_.new_executor(64, service::Priority::kNormal);
};

}  // namespace aurora::admin
