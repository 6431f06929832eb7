#include "controlplane/gossip/swim/roll_call.h"

#include <algorithm>
#include <utility>

namespace aurora::membership {

void RollCall::Begin() {
  pause_ = kStepsBetweenCalls;
  table_.ForEach([this](const Record& record) {
    if (record.name != self_.name) {
      awaited_.try_emplace(record.name, Awaited{.sequence = prober_.NextSequence()});
    }
  });
}

void RollCall::Step(Outbox& out) {
  pause_ = std::max(pause_ - 1, 0);
  if (pause_ == 0 && std::exchange(requested_, false)) {
    Begin();
  }
  std::erase_if(awaited_, [this](const auto& each) {
    const Record* const record = table_.Find(each.first);
    return record == nullptr || record->dead_or_left() || record->tcp_only > 0;  // UDP proves nothing about the last
  });
  for (auto& [name, awaited] : awaited_) {
    awaited.silent = awaited.pings == kTries;
  }
  auto next = awaited_.upper_bound(last_pinged_);
  for (size_t left = std::min(awaited_.size(), kPingsMax); left > 0; --left, ++next) {
    next = next == awaited_.end() ? awaited_.begin() : next;
    auto& [name, awaited] = *next;
    awaited.pings = std::min(awaited.pings + 1, kTries);
    // Without gossip attached, which would use up its transmissions on dead nodes.
    out.datagrams.push_back(
        {table_.Find(name)->address, {gossipwire::Ping{awaited.sequence, name, self_.address, self_.name}}});
    last_pinged_ = name;
  }
}

bool RollCall::OnAck(uint32_t sequence) {
  return std::erase_if(awaited_, [sequence](const auto& each) { return each.second.sequence == sequence; }) > 0;
}

bool RollCall::IsSilent(std::string_view name) const {
  const auto found = awaited_.find(name);
  return found != awaited_.end() && found->second.silent;
}

}  // namespace aurora::membership
