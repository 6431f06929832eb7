// CpuTimeOf: measures work for tests that compare two sizes of input. Other processes do not count.
#pragma once

#include <algorithm>
#include <ctime>
#include <limits>

namespace aurora::guard {

// The least of three runs, in ticks of std::clock, and at least 1.
template <class Work>
std::clock_t CpuTimeOf(Work work) {
  std::clock_t least = std::numeric_limits<std::clock_t>::max();
  for (int run = 0; run < 3; ++run) {
    const std::clock_t begin = std::clock();
    work();
    least = std::min(least, std::clock() - begin);
  }
  return std::max<std::clock_t>(least, 1);
}

}  // namespace aurora::guard
