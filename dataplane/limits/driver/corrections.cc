// Driver: access to the ledger for the code that watches and corrects budgets.
#include "aurora/v1/budgets.pb.h"
#include "dataplane/limits/driver/driver.h"

namespace aurora::limits {

void Driver::WithLedger(absl::FunctionRef<void(quota::Keeper&, const quota::Moment&)> call) {
  const std::lock_guard lock(mu_);
  if (keeper_ != nullptr) {
    const quota::Moment now = clock_.Now();
    if (resting_) {
      keeper_->Resume(now);
    }
    call(*keeper_, now);
  }
}

void Driver::CommitLedger(const std::function<void(absl::Status)>& done) {
  const bool posted = mailbox_.Post([this, done] {
    if (IsClient()) {
      WithLedger([this](quota::Keeper&, const quota::Moment&) { hub_link_.SendTotals(); });
    } else if (ready_) {
      done(MergeAndSave({}));
      return;
    }
    Save(Saving::kChanges);
    done(file_ == nullptr ? Internal(options_.totals + " cannot be written") : file_->Sync());
  });
  if (!posted) {
    done(Unavailable("the thread that counts limits is overloaded"));
  }
}

// A hub that starts has yet to add the counts that it rebuilds from its usage rows.
std::function<bool(v1::CountsConfirmation&)> Driver::WatchDelivery() {
  return [this, last = hub_link_.last_ticket()](v1::CountsConfirmation& confirmation) {
    const std::lock_guard lock(mu_);
    const bool own_books = ready_ && rebuilt_.unsaved.empty();
    const bool delivered = (own_books && last == 0) || ((own_books || expects_hub_) && hub_link_.HasDelivered(last));
    if (delivered) {
      confirmation.set_hub(!IsClient());
      confirmation.set_node(own_);
      hub_use_.AddTo(confirmation);
    }
    return delivered;
  };
}

quota::Balance BalanceOf(Driver& driver, const model::CountedLimit& budget) {
  quota::Balance balance;
  driver.WithLedger([&](quota::Keeper& keeper, const quota::Moment& now) {
    balance = keeper.BalanceOf(now, budget.id);
    balance.counted -= quota::HeldOf(keeper, budget.id);
  });
  return balance;
}

}  // namespace aurora::limits
