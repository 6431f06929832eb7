// What the loops use of the pacer without a lock. Gate: the token buckets of one quota. Traffic: how many requests were
// recently sent, so that the rate is known when a provider first objects.
// Thread: any. Loops take from a gate; its Quota refills it, and closes it while requests wait.
// Always: two loops that take the last token at once leave a debt, so the rate holds.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>

#include "dataplane/routing/capacity/signals.h"
#include "shared/base/time.h"

namespace aurora::capacity {

inline constexpr int32_t kUnlimited = INT32_MAX;

struct Gate {
  // A request that is larger than the bucket is paid from a debt of its own, so that it does not lock out small ones.
  struct Bucket {
    bool IsLarge(double cost) const { return debt_max > 0 && cost > 2 * enough; }
    // What must be refilled before a request of this cost may leave.
    double Missing(double cost) const;
    void Charge(double cost, double amount) { IsLarge(cost) ? debt += amount : level -= amount; }

    std::atomic<double> level{0};
    std::atomic<double> enough{0};  // from this level on any request leaves; 0: no limit
    std::atomic<double> debt{0};
    std::atomic<double> debt_max{0};  // 0: no request counts as large
    std::atomic<double> per_minute{0};
    std::atomic<double> used{0};
    // By the latest headers.
    std::atomic<double> advertised{0};  // per second
    std::atomic<double> spare{-1};      // what remains beyond a reserve; negative: the Quota has read it
  };

  // Corrected by how the earlier estimates turned out.
  Amounts CostOf(const Demand& demand) const;
  Cause Lacks(const Amounts& cost) const;
  // The same. If nothing is lacking, the cost is taken and the request counts as running.
  Cause Take(const Amounts& cost, Flow flow);
  // The request is over.
  void Settle(const Amounts& taken, const Amounts& counted);
  void Learn(const Demand& demand, const Amounts& counted);
  void Hear(const Signals& signals);
  // For another quota.
  void Reset();

  std::atomic<uint64_t> id{0};
  std::atomic<uint64_t> rules{0};  // QuotaSpec::RulesId
  std::atomic<bool> open{false};
  std::atomic<bool> scarce{false};  // headers have said so since the Quota last looked
  std::atomic<int32_t> running{0};
  std::atomic<int32_t> allowed{kUnlimited};
  std::atomic<uint64_t> latest_flow{0};
  std::atomic<double> latest_weight{1};
  std::atomic<double> input_ratio{1};
  std::atomic<double> usual_output{0};
  std::atomic<uint32_t> samples{0};
  std::array<Bucket, kUnits> buckets;
};

// Quotas with the same place count together, which only makes a learned rate start higher.
class Traffic {
 public:
  struct Recent {
    int64_t sent = 0;  // in the last two seconds
    int64_t rejected = 0;
    double accepted = 0;  // in the best of the last four seconds, because a cooldown empties the others
  };

  // Two loops may lose a count, but need no locked instruction.
  void Sent(uint64_t quota, Instant now) {
    std::atomic<Bin>& place = PlaceOf(quota, NumberOf(now));
    Bin bin = place.load(std::memory_order_relaxed);
    bin = bin.number == NumberOf(now) ? bin : Bin{NumberOf(now), 0, 0};
    bin.sent = static_cast<uint16_t>(std::min(bin.sent + 1, UINT16_MAX));
    place.store(bin, std::memory_order_relaxed);
  }
  void Rejected(uint64_t quota, Instant sent);
  Recent Of(uint64_t quota, Instant now);

 private:
  struct alignas(8) Bin {
    uint32_t number;
    uint16_t sent;
    uint16_t rejected;
  };
  static constexpr uint32_t kBins = 8;

  static uint32_t NumberOf(Instant at) { return static_cast<uint32_t>(at.micros() / 500'000); }
  std::atomic<Bin>& PlaceOf(uint64_t quota, uint32_t number) { return bins_[quota % bins_.size()][number % kBins]; }

  std::array<std::array<std::atomic<Bin>, kBins>, 1024> bins_{};
};

}  // namespace aurora::capacity
