// Timing: how long one server has recently needed for one kind of request.
// Source: the retransmission timer of TCP (Jacobson, 1988) for Limit(); Welch's test on logarithms for Exceeds().
// Thread: all loops share it without a lock. Of two samples at the same moment one may be lost, which is harmless.
#pragma once

#include <atomic>

#include "shared/base/time.h"

namespace aurora::pool {

class Timing {
 public:
  void Add(Duration sample, Instant now);

  bool known() const { return samples_ > 0; }
  bool comparable() const { return samples_ >= kSamplesToCompare; }
  // A kind of request that no longer comes must not decide about a server for ever.
  bool IsRecent(Instant now) const { return now < added_at_.load() + Duration::Seconds(300); }
  // Few requests take longer than this. It follows a change within a few samples.
  Duration Limit() const;
  // The geometric mean, which single long requests hardly move. Zero without a sample.
  Duration Typical() const;
  // Returns true if this one typically takes more than `factor` times as long as `other`, and not by chance.
  bool Exceeds(const Timing& other, double factor) const;

 private:
  static constexpr int kSamplesToCompare = 4;

  double SquaredError() const;

  std::atomic<Instant> added_at_{Instant()};
  std::atomic<int> samples_{0};
  std::atomic<double> mean_us_{0};
  std::atomic<double> deviation_us_{0};
  std::atomic<double> log_mean_{0};
  std::atomic<double> log_variance_{0};
};

}  // namespace aurora::pool
