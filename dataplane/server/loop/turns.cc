#include "dataplane/server/loop/turns.h"

#include <algorithm>

namespace aurora::loop {

Turns::Key& Turns::Find(uint32_t key) {
  const auto [entry, is_new] = keys_.try_emplace(key);
  if (is_new) {
    order_.push_back(key);
  }
  return entry->second;
}

bool Turns::Enter(TurnTaker& taker, uint32_t key, bool large, Instant now) {
  const auto known = keys_.find(key);
  const bool behind = known != keys_.end() && (large ? !known->second.large.empty() || now < known->second.owes_until
                                                     : !known->second.small.empty());
  if (!behind && now - began_ < kSlice) {
    return true;
  }
  Key& entry = Find(key);
  taker.queue_ = large ? &entry.large : &entry.small;
  taker.place_ = taker.queue_->insert(taker.queue_->end(), &taker);
  return false;
}

void Turns::Leave(TurnTaker& taker) {
  if (taker.queue_ != nullptr) {
    taker.queue_->erase(taker.place_);
    taker.queue_ = nullptr;
  }
}

TurnTaker* Turns::Next(Instant now) {
  for (size_t left = order_.size(); left > 0; --left) {
    const auto entry = keys_.find(order_.front());
    order_.pop_front();
    Key& key = entry->second;
    const bool owes = now < key.owes_until;
    if (key.small.empty() && key.large.empty() && !owes) {
      keys_.erase(entry);
      continue;
    }
    order_.push_back(entry->first);
    const bool large = !key.large.empty() && !owes && (key.large_next || key.small.empty());
    if (large || !key.small.empty()) {
      key.large_next = !large;
      TurnTaker* const taker = (large ? key.large : key.small).front();
      Leave(*taker);
      return taker;
    }
  }
  return nullptr;
}

void Turns::Stalled(uint32_t key, Duration time, Instant now) {
  if (time > kStallFree) {
    Instant& until = Find(key).owes_until;
    until = std::min(std::max(until, now) + (time - kStallFree) * kDebtFactor, now + kDebtMax);
  }
}

}  // namespace aurora::loop
