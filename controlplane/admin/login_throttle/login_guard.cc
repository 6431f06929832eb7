#include "controlplane/admin/login_throttle/login_guard.h"

#include <algorithm>

namespace aurora::logins {

Duration LoginGuard::Wait(Instant now, std::string_view address) const {
  const auto at = addresses_.find(address);
  return at == addresses_.end() || at->second.free_at <= now ? Duration() : at->second.free_at - now;
}

uint64_t LoginGuard::OnWrong(Instant now, std::string_view address) {
  auto at = addresses_.find(address);
  if (at != addresses_.end() && now - at->second.last > kForgetAfter) {
    addresses_.erase(at);
    at = addresses_.end();
  }
  if (at == addresses_.end()) {
    MakeRoom(now);
    at = addresses_.emplace(std::string(address), Address{}).first;
  }
  Address& entry = at->second;
  const bool first = entry.mistakes == 0;
  ++entry.mistakes;
  entry.last = now;
  entry.free_at = now;
  if (entry.mistakes > kFreeMistakes) {
    Duration wait = kFirstWait;
    for (uint64_t i = kFreeMistakes + 1; i < entry.mistakes && wait < kLongestWait; ++i) {
      wait = wait * 2;
    }
    entry.free_at = now + std::min(wait, kLongestWait);
  }
  if (!first && entry.mistakes != kFreeMistakes + 1 && now - entry.told_at < kTellEvery) {
    return 0;
  }
  entry.told_at = now;
  return entry.mistakes;
}

void LoginGuard::OnRight(std::string_view address) {
  if (const auto at = addresses_.find(address); at != addresses_.end()) {
    addresses_.erase(at);
  }
}

void LoginGuard::MakeRoom(Instant now) {
  if (addresses_.size() < kAddressesMax) {
    return;
  }
  std::erase_if(addresses_, [&](const auto& entry) { return now - entry.second.last > kForgetAfter; });
  if (addresses_.size() >= kAddressesMax) {
    addresses_.erase(std::min_element(addresses_.begin(), addresses_.end(),
                                      [](const auto& a, const auto& b) { return a.second.last < b.second.last; }));
  }
}

}  // namespace aurora::logins
