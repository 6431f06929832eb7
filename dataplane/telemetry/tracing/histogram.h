// Histogram: observations in buckets. Source: the buckets of the conventions for generative AI. Thread: a value.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

namespace aurora::telemetry {

using Bounds = std::array<double, 14>;  // upper ones, without +Inf
inline constexpr Bounds kTokenBounds = {1,     4,     16,     64,      256,     1024,     4096,
                                        16384, 65536, 262144, 1048576, 4194304, 16777216, 67108864};
inline constexpr Bounds kSecondBounds = {0.01, 0.02, 0.04, 0.08,  0.16,  0.32,  0.64,
                                         1.28, 2.56, 5.12, 10.24, 20.48, 40.96, 81.92};

struct Histogram {
  std::array<uint64_t, Bounds().size() + 1> counts = {};
  uint64_t count = 0;
  double sum = 0;
  double min = 0;
  double max = 0;

  static Histogram Of(double value, const Bounds& bounds) {
    Histogram one{.count = 1, .sum = value, .min = value, .max = value};
    one.counts[static_cast<size_t>(std::lower_bound(bounds.begin(), bounds.end(), value) - bounds.begin())] = 1;
    return one;
  }

  // Requires: `other` has observations, and the same bounds.
  void Merge(const Histogram& other) {
    for (size_t i = 0; i < counts.size(); ++i) {
      counts[i] += other.counts[i];
    }
    min = count == 0 ? other.min : std::min(min, other.min);
    max = count == 0 ? other.max : std::max(max, other.max);
    sum += other.sum;
    count += other.count;
  }
};

}  // namespace aurora::telemetry
