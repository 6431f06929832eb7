#include "controlplane/admin/sums/latencies.h"

#include <algorithm>
#include <cmath>

namespace aurora::sums {
namespace {

constexpr double kPerDoubling = 4;
constexpr uint64_t kCountMask = (uint64_t{1} << 56) - 1;

}  // namespace

void Latencies::Observe(int64_t micros) {
  const double steps = micros < 1000 ? 0 : 1 + kPerDoubling * std::log2(static_cast<double>(micros) / 1000);
  Add(std::min(static_cast<uint64_t>(steps), kBuckets - 1), 1);
}

void Latencies::Add(uint64_t bucket, uint64_t count) {
  auto* at = std::partition_point(entries_.begin(), entries_.end(), [&](Entry e) { return e.bucket < bucket; });
  if (at == entries_.end() || at->bucket != bucket) {
    at = entries_.insert(at, Entry{bucket & 0xff, 0});
  }
  at->count = (at->count + count) & kCountMask;
}

int64_t Latencies::PercentileMs(double share) const {
  double rank = 0;
  for (const Entry entry : entries_) {
    rank += static_cast<double>(entry.count);
  }
  rank *= share;
  for (const Entry entry : entries_) {
    const auto count = static_cast<double>(entry.count);
    if (count > 0 && rank <= count) {
      return std::llround(std::exp2((static_cast<double>(entry.bucket) - 1 + rank / count) / kPerDoubling));
    }
    rank -= count;
  }
  return 0;
}

}  // namespace aurora::sums
