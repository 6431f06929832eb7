#include "controlplane/admin/sums/intervals.h"

#include <algorithm>

namespace aurora::sums {

void Intervals::Add(Interval added) {
  if (added.last <= added.after) {
    return;
  }
  const auto first = std::partition_point(all_.begin(), all_.end(), [&](Interval i) { return i.last < added.after; });
  auto end = first;
  for (; end != all_.end() && end->after <= added.last; ++end) {
    added = {std::min(added.after, end->after), std::max(added.last, end->last)};
  }
  all_.insert(all_.erase(first, end), added);
}

bool Intervals::Overlaps(Interval other) const {
  const auto first = std::partition_point(all_.begin(), all_.end(), [&](Interval i) { return i.last <= other.after; });
  return other.after < other.last && first != all_.end() && first->after < other.last;
}

std::vector<Interval> Intervals::Gaps(Interval within) const {
  std::vector<Interval> gaps;
  for (const Interval one : all_) {
    if (const int64_t last = std::min(one.after, within.last); within.after < last) {
      gaps.push_back({within.after, last});
    }
    within.after = std::max(within.after, one.last);
  }
  if (within.after < within.last) {
    gaps.push_back(within);
  }
  return gaps;
}

}  // namespace aurora::sums
