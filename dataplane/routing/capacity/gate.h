// What the loops use of the pacer without a lock. Gate: the token buckets of one quota. Traffic: how many requests were
// recently sent, so that the rate is known when a provider first objects.
// Thread: any. Loops take from a gate; its Quota refills it, and closes it while requests wait.
// Always: two loops that take the last token at once leave a debt, so the rate holds.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <limits>

#include "dataplane/routing/capacity/estimator.h"
#include "dataplane/routing/capacity/overruns.h"
#include "dataplane/routing/capacity/signals.h"
#include "shared/base/time.h"

namespace aurora::capacity {

inline constexpr int32_t kUnlimited = INT32_MAX;

// What a request takes of a gate.
struct Cost {
  Amounts amounts = {};
  std::array<bool, kUnits> on_debt = {};
  uint64_t flow = 0;
};

// The buckets of all nodes together hold 0.8 s of requests and 5 s of tokens, or more while headers report more
// remaining. A prompt goes on the debt if it has 8000 tokens, exceeds the bucket or may be cached. So do requests at
// Bedrock, and under a quota of about 12 per minute or less. The debt gets half of each refill, and those of all nodes
// may reach 55 s of the quota. If headers report what remains, each node may use all of that.
struct Gate {
  // The level allows a burst of seconds. Providers count tokens over a minute, so long prompts may also run up a debt.
  // That is kept apart, so that they do not lock out small requests.
  struct Bucket {
    // What must be refilled before a request of this cost may leave.
    double Missing(double cost, bool on_debt) const;
    void Charge(double amount, bool on_debt) { on_debt ? debt += amount : level -= amount; }
    void ClearDebt() {
      overruns.Take(std::numeric_limits<double>::max());
      debt = 0;
    }

    std::atomic<double> level{0};
    std::atomic<double> enough{0};  // from this level on any request leaves; 0: no limit
    std::atomic<double> debt{0};
    std::atomic<double> debt_max{0};
    std::atomic<double> debt_step{0};    // up to which it may grow before the other nodes have heard of it
    std::atomic<bool> by_minute{false};  // a request that is larger than the bucket goes on the debt
    std::atomic<double> per_minute{0};
    std::atomic<double> used{0};
    Overruns overruns;
    // By the latest headers.
    std::atomic<double> advertised{0};  // per second
    std::atomic<double> limit{0};
    std::atomic<double> remaining{-1};  // negative: the Quota has read it
  };

  Cost CostOf(const Demand& demand) const;
  double Missing(const Cost& cost, size_t unit) const;
  Cause Lacks(const Cost& cost) const;
  // The same. If nothing is lacking, the cost is taken and the request counts as running.
  Cause Take(const Cost& cost, Flow flow);
  // Before Correct. Charges what the debts have no room for to the key, and adds it to `taken`.
  void ChargeOverrun(Cost& taken, const Amounts& counted);
  // Replaces what a running request has taken.
  void Correct(Cost& taken, const Amounts& counted);
  // The same, and the request is over.
  void Settle(Cost taken, const Amounts& counted);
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
  std::atomic<uint64_t> suspect{0};  // see Throttle::suspect
  Estimator estimator;
  std::array<Bucket, kUnits> buckets;
};

// Quotas with the same place count together, which only makes a learned rate start higher.
class Traffic {
 public:
  struct Recent {
    int64_t sent = 0;  // in the last two seconds
    int64_t rejected = 0;
    double accepted = 0;  // in the best of the last four seconds, because a cooldown empties the others
    uint64_t ever_sent = 0;
  };

  // Two loops may lose a count, but need no locked instruction.
  void Sent(uint64_t quota, Instant now) {
    std::atomic<Bin>& place = PlaceOf(quota, NumberOf(now));
    Bin bin = place.load(std::memory_order_relaxed);
    bin = bin.number == NumberOf(now) ? bin : Bin{NumberOf(now), 0, 0};
    bin.sent = static_cast<uint16_t>(std::min(bin.sent + 1, UINT16_MAX));
    place.store(bin, std::memory_order_relaxed);
    std::atomic<uint64_t>& total = totals_[quota % kPlaces];
    total.store(total.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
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
  static constexpr size_t kPlaces = 1024;

  static uint32_t NumberOf(Instant at) { return static_cast<uint32_t>(at.micros() / 500'000); }
  std::atomic<Bin>& PlaceOf(uint64_t quota, uint32_t number) { return bins_[quota % kPlaces][number % kBins]; }

  std::array<std::array<std::atomic<Bin>, kBins>, kPlaces> bins_{};
  std::array<std::atomic<uint64_t>, kPlaces> totals_{};
};

}  // namespace aurora::capacity
