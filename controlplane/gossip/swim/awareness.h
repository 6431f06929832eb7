// Awareness: Lifeguard's local health multiplier (arXiv 1707.00788, IV.A), a measure of how well this node itself
// works. 0 is healthy. A failed probe of ours or a suspicion against us adds one; an answered probe subtracts one. The
// higher the value, the more time this node gives others to answer.
// Thread: value, owner's. Bounds: 0 .. max - 1.
#pragma once

#include <algorithm>

#include "shared/base/time.h"

namespace aurora::membership {

class Awareness {
 public:
  explicit Awareness(int max) : top_(max > 0 ? max - 1 : 0) {}

  void Add(int delta) { score_ = std::clamp(score_ + delta, 0, top_); }
  int score() const { return score_; }
  Duration Scale(Duration d) const { return d * (score_ + 1); }

 private:
  int top_;
  int score_ = 0;
};

}  // namespace aurora::membership
