// Intervals: a set of usage row ids. Thread: a value. Always: the intervals ascend, are not empty and do not touch.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

namespace aurora::sums {

// The ids with after < id <= last.
struct Interval {
  int64_t after = 0;
  int64_t last = 0;
  bool operator==(const Interval&) const = default;
};

class Intervals {
 public:
  void Add(Interval added);

  bool Contains(int64_t id) const { return Overlaps({id - 1, id}); }
  bool Overlaps(Interval other) const;
  // The parts of `within` that are not in the set.
  std::vector<Interval> Gaps(Interval within) const;
  std::span<const Interval> all() const { return all_; }
  bool operator==(const Intervals&) const = default;

 private:
  std::vector<Interval> all_;
};

}  // namespace aurora::sums
