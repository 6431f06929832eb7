// HintFilter: decides which hints a hub passes on. When a provider fails, every leaf reports it, and each report would
// otherwise go to every other node.
// Pure. Thread: one owner. Units: `now` is monotonic. Bounds: kHintsMax hints within kWindow; further ones are dropped.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "dataplane/routing/health/hint.h"
#include "shared/base/time.h"

namespace aurora::health {

class HintFilter {
 public:
  static constexpr Duration kWindow = Duration::Seconds(2);
  static constexpr size_t kHintsMax = 64;

  // False: the same hint has passed within kWindow.
  bool Pass(const Hint& hint, Instant now) {
    std::erase_if(passed_, [now](const auto& each) { return now - each.second >= kWindow; });
    if (passed_.size() >= kHintsMax ||
        std::any_of(passed_.begin(), passed_.end(), [&hint](const auto& each) { return each.first == hint; })) {
      return false;
    }
    passed_.emplace_back(hint, now);
    return true;
  }

 private:
  std::vector<std::pair<Hint, Instant>> passed_;
};

}  // namespace aurora::health
