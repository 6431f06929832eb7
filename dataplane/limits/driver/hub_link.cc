#include "dataplane/limits/driver/hub_link.h"

#include <algorithm>
#include <utility>

#include "shared/crypto/random.h"

namespace aurora::limits {

HubLink::HubLink(uv::Loop& loop, uv::Mailbox& mailbox, bool fail_open, Send send)
    : mailbox_(mailbox),
      send_(std::move(send)),
      timer_(loop, [this] { Flush(); }),
      client_(fail_open, crypto::RandomU64()) {}

remote::Ticket HubLink::Ask(std::vector<remote::Part> parts) {
  std::unique_lock lock(mu_);
  const remote::Ticket ticket = prefetch_.Ask(uv::Loop::Now(), std::move(parts));
  lock.unlock();
  Wake();
  return ticket;
}

std::optional<remote::Grant> HubLink::TakeVerdict(remote::Ticket ticket) {
  std::unique_lock lock(mu_);
  std::optional<remote::Grant> verdict = prefetch_.TakeVerdict(ticket);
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

void HubLink::SetHubs(std::vector<quota::NodeId> hubs) {
  const std::lock_guard lock(mu_);
  client_.SetHubs(std::move(hubs));
  if (!client_.idle()) {
    Wake();
  }
}

void HubLink::Receive(quota::NodeId from, const remote::Batch& batch) {
  const std::lock_guard lock(mu_);
  client_.Receive(uv::Loop::Now(), from, batch);
  WakeDecided();
  Wake();
}

void HubLink::OnLimitsChanged() {
  const std::lock_guard lock(mu_);
  prefetch_.Clear();
  if (!client_.idle()) {
    Wake();
  }
}

bool HubLink::unsettled() const {
  const std::lock_guard lock(mu_);
  return client_.has_hub() && !client_.idle();
}

void HubLink::Wake() {
  if (!woken_.exchange(true) && !mailbox_.Post([this] { Flush(); })) {
    woken_ = false;
  }
}

void HubLink::Flush() {
  woken_ = false;
  std::unique_lock lock(mu_);
  const Instant now = uv::Loop::Now();
  prefetch_.Expire(now);
  const auto next = client_.Next(now);
  const Instant deadline = std::min(client_.NextDeadline(), prefetch_.NextDeadline());
  WakeDecided();
  lock.unlock();
  deadline == Instant::Never() ? timer_.Stop() : timer_.StartAt(deadline);
  if (next.has_value()) {
    send_(next->first, next->second);
  }
}

}  // namespace aurora::limits
