#include "dataplane/routing/pool/silence.h"

#include <algorithm>

namespace aurora::pool {

void Silence::Add(Instant due) {
  auto& latest = *std::ranges::max_element(dues_, {}, [](const auto& one) { return one.load(); });
  if (due < latest.load()) {
    latest = due;
  }
}

void Silence::Remove(Instant due) {
  for (auto& kept : dues_) {
    if (Instant expected = due; kept.compare_exchange_strong(expected, Instant::Never())) {
      return;
    }
  }
}

void Silence::End() {
  for (auto& kept : dues_) {
    kept = Instant::Never();
  }
}

Instant Silence::DueOf(size_t requests) const {
  std::array<Instant, kKept> sorted;
  std::ranges::transform(dues_, sorted.begin(), [](const auto& one) { return one.load(); });
  std::ranges::sort(sorted);
  return sorted[requests - 1];
}

}  // namespace aurora::pool
