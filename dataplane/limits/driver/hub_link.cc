#include "dataplane/limits/driver/hub_link.h"

#include <algorithm>
#include <utility>

#include "shared/crypto/random.h"
#include "shared/log/log.h"

namespace aurora::limits {

HubLink::HubLink(uv::Loop& loop, uv::Mailbox& mailbox, const quota::Rules& rules, std::mutex& keeper_mu,
                 Callbacks callbacks)
    : mailbox_(mailbox),
      rules_(rules),
      keeper_mu_(keeper_mu),
      callbacks_(std::move(callbacks)),
      timer_(loop, [this] { Flush(); }),
      client_(rules.policy == quota::Policy::kFailOpen, crypto::RandomU64()) {}

void HubLink::Begin(quota::Keeper& keeper, quota::Words& words, const remote::StoredShare& stored) {
  const std::lock_guard lock(mu_);
  share_.emplace(keeper, words, rules_, crypto::RandomU64(), stored);
  share_->SetCensus(census_);
  client_.Attach(totals_.emplace(keeper, *share_));
  serves_ = client_.serves();
  Wake();
}

void HubLink::EndShare() {
  const std::lock_guard lock(mu_);
  Advance();
  share_->HandOver();
  Wake();
}

void HubLink::ReportShare() {
  const std::lock_guard lock(mu_);
  Advance();
  totals_->Report();
  Wake();
}

void HubLink::SendTotals() {
  const std::lock_guard lock(mu_);
  totals_->SendChanges();
  Wake();
}

HubLink::Unsaved HubLink::TakeUnsaved(bool whole) {
  const std::lock_guard lock(mu_);
  const bool changed = share_->unsaved();
  Unsaved unsaved{.share = share_->TakeStored(whole)};
  unsaved.share_changed = changed || unsaved.share.whole;
  unsaved.totals = std::exchange(totals_unsaved_, false) || unsaved.share.whole;
  return unsaved;
}

Instant HubLink::Advance() {
  const quota::Moment now{uv::Loop::Now(), unix_seconds_};
  if (totals_.has_value()) {
    totals_->Advance(now);
  }
  return now.at;
}

remote::Ticket HubLink::Ask(std::vector<remote::Part> parts) {
  std::unique_lock lock(mu_);
  const remote::Ticket ticket = client_.Ask(uv::Loop::Now(), std::move(parts));
  lock.unlock();
  Wake();
  return ticket;
}

std::optional<remote::Grant> HubLink::TakeVerdict(remote::Ticket ticket) {
  std::unique_lock lock(mu_);
  std::optional<remote::Grant> verdict = client_.TakeVerdict(ticket);
  lock.unlock();
  if (verdict.has_value() && verdict->kind == remote::Grant::Kind::kNoHub) {
    Wake();  // a hub may have admitted the request meanwhile
  }
  return verdict;
}

void HubLink::Watch(remote::Ticket ticket, std::function<void()> wake) {
  const std::lock_guard lock(mu_);
  if (client_.Pending(ticket)) {
    watched_.insert_or_assign(ticket, std::move(wake));
  } else {
    wake();
  }
}

// Under the lock, so that a loop whose tickets have all ended is never woken, and may be destroyed.
void HubLink::WakeDecided() {
  for (const remote::Ticket ticket : client_.TakeDecided()) {
    if (const auto watch = watched_.extract(ticket); !watch.empty()) {
      watch.mapped()();
    }
  }
}

remote::Ticket HubLink::Adopt(std::vector<remote::Part> parts) {
  const std::lock_guard lock(mu_);
  return client_.Adopt(std::move(parts));
}

void HubLink::Update(remote::Ticket ticket, std::span<const int64_t> units, bool end) {
  std::unique_lock lock(mu_);
  client_.Update(ticket, units, end);
  watched_.erase(ticket);
  lock.unlock();
  Wake();
}

void HubLink::SetHubs(std::vector<quota::NodeId> hubs, const std::vector<quota::NodeId>& retiring) {
  const std::lock_guard keeper_lock(keeper_mu_);
  const std::lock_guard lock(mu_);
  Advance();
  client_.SetHubs(std::move(hubs), retiring);
  Wake();
}

void HubLink::SetCensus(const remote::Census& census) {
  const std::lock_guard lock(mu_);
  census_ = census;
  if (share_.has_value()) {
    Advance();
    share_->SetCensus(census);
  }
}

void HubLink::Receive(quota::NodeId from, const remote::Batch& batch) {
  const std::lock_guard keeper_lock(keeper_mu_);
  const std::lock_guard lock(mu_);
  client_.Receive(Advance(), from, batch);
  totals_unsaved_ = (totals_.has_value() && totals_->TakeChanged()) || totals_unsaved_;
  WakeDecided();
  Wake();
}

void HubLink::OnLimitsChanged() {
  const std::lock_guard lock(mu_);
  client_.OnLimitsChanged();
}

bool HubLink::unsettled() const {
  const std::lock_guard lock(mu_);
  return (client_.has_hub() || client_.UsesShare()) && !client_.idle();
}

remote::Ticket HubLink::last_ticket() const {
  const std::lock_guard lock(mu_);
  return client_.last_ticket();
}

bool HubLink::HasDelivered(remote::Ticket last) const {
  const std::lock_guard lock(mu_);
  return client_.HasDelivered(last);
}

LeafState HubLink::state() const {
  const std::lock_guard lock(mu_);
  return {.divisor = client_.UsesShare() ? share_->Divisor() : 0,
          .totals_at = totals_.has_value() ? totals_->as_of() : Instant::Never()};
}

void HubLink::LogChangeOfShare() {
  if (std::exchange(used_share_, client_.UsesShare()) == client_.UsesShare()) {
    return;
  }
  used_share_ ? log::Warn("no hub responds; limits are enforced against a local share", {{"nodes", share_->Divisor()}})
              : log::Info("the local share of limits is no longer in use");
}

void HubLink::Wake() {
  if (!woken_.exchange(true) && !mailbox_.Post([this] { Flush(); })) {
    woken_ = false;
  }
}

void HubLink::Flush() {
  woken_ = false;
  std::unique_lock keeper_lock(keeper_mu_);
  std::unique_lock lock(mu_);
  const Instant now = Advance();
  const auto next = client_.Next(now);
  const Instant deadline = client_.NextDeadline();
  const bool unsaved = totals_unsaved_ || (share_.has_value() && share_->unsaved());
  serves_ = client_.serves();
  WakeDecided();
  LogChangeOfShare();
  lock.unlock();
  keeper_lock.unlock();
  deadline == Instant::Never() ? timer_.Stop() : timer_.StartAt(deadline);
  if (next.has_value()) {
    callbacks_.send(next->first, next->second);
  }
  if (unsaved) {
    callbacks_.unsaved();
  }
}

}  // namespace aurora::limits
