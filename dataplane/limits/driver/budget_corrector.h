// BudgetCorrector: applies usage reports and repricings to the budgets in the ledger.
// Source: docs/protocols/budgets.md. Thread: any may call it. It works and replies on a thread of its own, which starts
// with the first call, and takes the keeper's lock for one budget at a time. Bounds: kTasksMax calls wait.
// Errors: Unavailable while this node does not count limits, or other hubs do not confirm; the caller tries again.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "dataplane/limits/driver/budget_statements.h"
#include "dataplane/limits/driver/driver.h"

namespace aurora::limits {

class BudgetCorrector {
 public:
  static constexpr size_t kTasksMax = 64;

  explicit BudgetCorrector(Driver& driver) : driver_(driver) {}
  ~BudgetCorrector();  // finishes the calls that are due

  // `usage`: an encoded v1::BudgetUsage. `done` gets an encoded v1::BudgetUsageResult.
  void Reconcile(std::shared_ptr<const model::Snapshot> snapshot, std::string usage,
                 const std::function<void(absl::StatusOr<std::string>)>& done);
  // OK: the changes are on disk, and on their way to the hubs.
  void Reprice(std::shared_ptr<const model::Snapshot> snapshot, std::vector<CostChange> changes,
               const std::function<void(absl::Status)>& done);
  // `done` gets an encoded v1::CountsConfirmation once a hub has all that this node had counted before the call.
  void ConfirmCounts(bool rows_dropped, const std::function<void(absl::StatusOr<std::string>)>& done);

 private:
  using Clock = std::chrono::steady_clock;
  // The budgets of which the ledger has less than a report, or whose base is provisional.
  struct Correction {
    std::vector<BudgetStatement> budgets;
    int64_t repricings = 0;
    bool complete = false;
    bool counts_confirmed = false;
    bool urgent = false;
    size_t hubs = 0;  // that have confirmed their counts
  };

  bool Post(Clock::duration after, std::function<void()> task);
  void Run();
  absl::StatusOr<std::string> Apply(const model::Snapshot& snapshot, const std::string& bytes);
  absl::Status Correct(const Correction& correction);
  bool AwaitHubs(Clock::time_point deadline);
  bool Pause(Clock::duration time);  // false: it is stopping

  Driver& driver_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::multimap<Clock::time_point, std::function<void()>> tasks_;  // guarded by mutex_
  bool stopping_ = false;                                          // guarded by mutex_
  std::thread thread_;
};

}  // namespace aurora::limits
