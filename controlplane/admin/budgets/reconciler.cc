#include "controlplane/admin/budgets/reconciler.h"

#include <algorithm>
#include <bit>
#include <cstdlib>
#include <utility>

#include "controlplane/service/on_worker.h"
#include "shared/base/status.h"
#include "shared/log/log.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

constexpr int kReconcileTicksMax = 60;  // a tick is a second
constexpr unsigned kRepeatUntilTicks = 32;
constexpr int kAwaitCopiesTicks = 10;
constexpr int64_t kReconcileWaitMs = 2000;
// Data planes write their usage rows every 50 ms.
constexpr Duration kRowsWrittenWithin = Duration::Millis(60);

bool IsWrittenBudget(const v1::AppliedDocument& document) {
  return (document.kind() == schema::kBudget || document.kind() == schema::kModelBudget) &&
         (document.result() == "created" || document.result() == "changed");
}

bool IsChangedCalendar(const v1::AppliedDocument& document) {
  return document.kind() == schema::kCalendar && document.result() != "unchanged";
}

template <class Written>
void AddBudgetWarnings(BudgetWarnings& warnings, Written& written) {
  for (const std::string& warning : warnings[written.name()]) {
    written.add_warnings(warning);
  }
}

}  // namespace

bool BudgetReconciler::IsActive() const {
  return !deps_.sums_path.empty() && !stopping_ && !deps_.IsLeaf();
}

void BudgetReconciler::Tick(int64_t now_ms) {
  Release([now_ms](const Waiter& waiter) { return std::abs(now_ms - waiter.since_ms) >= kReconcileWaitMs; },
          Unavailable("the report takes too long"));

  // After a start, this disk may have prices that only the copies of other hubs correct, and a base never falls.
  const bool awaits_copies = deps_.cluster != nullptr && !usage_.caught_up();
  if (++ticks_ <= kAwaitCopiesTicks && awaits_copies) {
    return;
  }

  const std::lock_guard lock(mutex_);
  if (IsActive() && !running_ && --ticks_left_ <= 0) {
    ticks_left_ = interval_ticks_;
    interval_ticks_ = std::min(interval_ticks_ * 2, kReconcileTicksMax);
    next_.all = true;
    Schedule();
  }
  RepeatRecentWrites();
}

// Requests that ran during a write get their usage rows later. They concern only the written budgets.
void BudgetReconciler::RepeatRecentWrites() {
  for (RecentWrite& write : recent_) {
    if (++write.age_ticks > 1 && std::has_single_bit(write.age_ticks) && IsActive()) {
      next_.repeated.insert(write.names.begin(), write.names.end());
      Schedule();
    }
  }
  while (!recent_.empty() && recent_.front().age_ticks >= kRepeatUntilTicks) {
    recent_.pop_front();
  }
}

void BudgetReconciler::Stop() {
  stopping_ = true;
  worker_->Stop();
  confirmations_->Stop();
  Release([](const Waiter&) { return true; }, Unavailable("this node is stopping"));
}

void BudgetReconciler::Hurry() {
  const std::lock_guard lock(mutex_);
  ticks_left_ = interval_ticks_ = 1;
}

void BudgetReconciler::Start(peers::Dispatcher& calls) {
  calls.Handle(peers::kConfirmCounts, [this](peers::Empty, const auto& reply) {
    OnWorker(*confirmations_, reply, [this] { return peers::kConfirmCounts.Decode(pass_.ConfirmOwnCounts()); });
  });

  // A leaf makes this call when it has repriced requests.
  calls.Handle(peers::kReconcileBudgets, [this](peers::Empty, const auto& reply) {
    Hurry();
    reply(peers::Empty());
  });
}

void BudgetReconciler::Reconcile(std::vector<std::string> names, Done done) {
  std::unique_lock lock(mutex_);
  if (!IsActive()) {
    lock.unlock();
    done({});
    return;
  }
  next_.written.insert(names.begin(), names.end());
  next_.urgent = true;
  if (names.empty()) {
    next_.all = true;
    ticks_left_ = interval_ticks_ = 2;
  } else {
    recent_.push_back({names});
  }
  waiters_.push_back({passes_ + 1, deps_.unix_ms(), std::move(names), std::move(done)});
  Schedule();
}

void BudgetReconciler::Schedule() {
  service::Executor::Task task = [this](bool run) {
    if (run) {
      RunPass();
    }
  };
  scheduled_ = scheduled_ || worker_->Post(task);
}

void BudgetReconciler::RunPass() {
  std::unique_lock lock(mutex_);
  const BudgetPass::Selection selection = std::exchange(next_, {});
  const uint64_t number = ++passes_;
  scheduled_ = false;
  running_ = true;
  lock.unlock();
  if (!selection.written.empty()) {
    deps_.clock->Sleep(kRowsWrittenWithin);
  }
  const absl::StatusOr<BudgetWarnings> result = pass_.Run(selection);
  if (std::exchange(logged_, result.status()) != result.status() && !result.ok() && !stopping_) {
    log::Info("budgets were not reconciled with usage; this is tried again", {{"error", result.status()}});
  }
  Release([number](const Waiter& waiter) { return waiter.pass <= number; }, result);
  lock.lock();
  running_ = false;
}

void BudgetReconciler::Release(const std::function<bool(const Waiter&)>& which,
                               const absl::StatusOr<BudgetWarnings>& result) {
  std::vector<Waiter> released;
  {
    const std::lock_guard lock(mutex_);
    for (Waiter& waiter : std::exchange(waiters_, {})) {
      (which(waiter) ? released : waiters_).push_back(std::move(waiter));
    }
  }
  for (Waiter& waiter : released) {
    BudgetWarnings warnings;
    for (const std::string& name : waiter.names) {
      if (!result.ok()) {
        warnings[name] = {"the spent amount is provisional: the period's earlier usage has not been added yet"};
      } else if (const auto found = result->find(name); found != result->end()) {
        warnings.insert(*found);
      }
    }
    waiter.done(std::move(warnings));
  }
}

// NOLINTBEGIN(clang-analyzer-cplusplus.NewDelete): The analyzer destroys a callback that is passed by value twice.
Reply<v1::PutEntityResponse> BudgetReconciler::AfterPut(Reply<v1::PutEntityResponse> reply) {
  return [this, reply = std::move(reply)](absl::StatusOr<v1::PutEntityResponse> put) mutable {
    if (!put.ok() || !put->changed()) {
      reply(std::move(put));
      return;
    }
    const std::string name = put->name();
    Reconcile({name}, [reply = std::move(reply), response = *std::move(put)](BudgetWarnings warnings) mutable {
      AddBudgetWarnings(warnings, response);
      reply(std::move(response));
    });
  };
}
// NOLINTEND(clang-analyzer-cplusplus.NewDelete)

Reply<v1::ApplyResponse> BudgetReconciler::AfterApply(Reply<v1::ApplyResponse> reply) {
  return [this, reply = std::move(reply)](absl::StatusOr<v1::ApplyResponse> applied) mutable {
    std::vector<std::string> names;
    for (int i = 0; applied.ok() && i < applied->documents_size(); ++i) {
      if (IsWrittenBudget(applied->documents(i))) {
        names.push_back(applied->documents(i).name());
      }
    }
    const bool calendar_changed = applied.ok() && std::ranges::any_of(applied->documents(), IsChangedCalendar);
    if (names.empty() && !calendar_changed) {
      reply(std::move(applied));
      return;
    }
    auto respond = [reply = std::move(reply), response = *std::move(applied)](BudgetWarnings warnings) mutable {
      for (v1::AppliedDocument& document : *response.mutable_documents()) {
        if (IsWrittenBudget(document)) {
          AddBudgetWarnings(warnings, document);
        }
      }
      reply(std::move(response));
    };
    Reconcile(calendar_changed ? std::vector<std::string>() : std::move(names), std::move(respond));
  };
}

// NOLINTBEGIN(clang-analyzer-cplusplus.NewDelete): The analyzer destroys a callback that is passed by value twice.
Reply<v1::SaveEditsResponse> BudgetReconciler::AfterEdits(std::vector<std::string> budgets,
                                                          Reply<v1::SaveEditsResponse> reply) {
  return [this, budgets = std::move(budgets), reply = std::move(reply)](absl::StatusOr<v1::SaveEditsResponse> saved) {
    if (!saved.ok()) {
      reply(std::move(saved));
      return;
    }
    Reconcile(budgets, [budgets, reply, response = *std::move(saved)](BudgetWarnings warnings) mutable {
      for (const std::string& budget : budgets) {
        response.mutable_warnings()->Add(warnings[budget].begin(), warnings[budget].end());
      }
      reply(std::move(response));
    });
  };
}
// NOLINTEND(clang-analyzer-cplusplus.NewDelete)

Reply<v1::RepriceUsageResponse> BudgetReconciler::AfterReprice(Reply<v1::RepriceUsageResponse> reply) {
  return [this, reply = std::move(reply)](absl::StatusOr<v1::RepriceUsageResponse> page) mutable {
    if (!page.ok() || !page->next_page_token().empty()) {
      reply(std::move(page));
      return;
    }
    if (deps_.IsLeaf()) {
      deps_.cluster->CallGroup(peers::Group::kHubs, peers::kReconcileBudgets, {},
                               [](const peers::Responses&) {});  // a hub that misses it has its own interval
    }
    Reconcile({}, [reply = std::move(reply), last = *std::move(page)](const BudgetWarnings&) mutable { reply(last); });
  };
}

}  // namespace aurora::admin
