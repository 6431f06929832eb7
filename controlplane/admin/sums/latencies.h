// Latencies: a sparse histogram with four buckets for each doubling, so that percentiles can be added up over nodes
// and days. Thread: a value. Bounds: kBuckets entries. Always: a percentile lies in the bucket of the true one, which
// is 19 % wide.
#pragma once

#include <cstdint>
#include <span>

#include "absl/container/inlined_vector.h"

namespace aurora::sums {

class Latencies {
 public:
  static constexpr uint64_t kBuckets = 100;  // bucket 0 is below 1 ms, the last one begins at 6.6 hours
  struct Entry {
    uint64_t bucket : 8;
    uint64_t count : 56;
  };

  void Observe(int64_t micros);
  // Requires: bucket < kBuckets.
  void Add(uint64_t bucket, uint64_t count);
  void Add(const Latencies& other);

  // `share`: above 0, at most 1. Returns 0 for an empty histogram.
  int64_t PercentileMs(double share) const;
  std::span<const Entry> entries() const { return {entries_.data(), entries_.size()}; }

 private:
  absl::InlinedVector<Entry, 2> entries_;  // by ascending bucket
};

}  // namespace aurora::sums
