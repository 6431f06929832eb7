#include "dataplane/routing/capacity/gate.h"

#include <algorithm>

namespace aurora::capacity {

double Gate::Bucket::Missing(double cost) const {
  if (enough == 0) {
    return 0;
  }
  return IsLarge(cost) ? debt - std::max(debt_max - cost, 0.0) : std::min<double>(cost, enough) - level;
}

Amounts Gate::CostOf(const Demand& demand) const {
  Amounts cost = ReservedFor(demand, demand.input * input_ratio, usual_output);
  for (const Unit unit : {kTokens, kInputTokens, kOutputTokens}) {
    // The provider will reject it, so nobody should wait behind it. If it does not, Settle counts it.
    if (buckets[unit].enough > 0 && cost[unit] > buckets[unit].per_minute) {
      return {1, 0, 0, 0, 1};
    }
  }
  return cost;
}

Cause Gate::Lacks(const Amounts& cost) const {
  for (size_t unit = 0; unit < kUnits; ++unit) {
    if (buckets[unit].Missing(cost[unit]) > 0) {
      return CauseOf(unit);
    }
  }
  return running >= allowed ? Cause::kConcurrency : Cause::kNone;
}

Cause Gate::Take(const Amounts& cost, Flow flow) {
  if (const Cause cause = Lacks(cost); cause != Cause::kNone) {
    return cause;
  }
  if (running++ >= allowed) {  // another loop was faster
    --running;
    return Cause::kConcurrency;
  }
  for (size_t unit = 0; unit < kUnits; ++unit) {
    buckets[unit].Charge(cost[unit], cost[unit]);
  }
  latest_flow = flow.id;
  latest_weight = flow.weight;
  return Cause::kNone;
}

void Gate::Settle(const Amounts& taken, const Amounts& counted) {
  for (size_t unit = 0; unit < kUnits; ++unit) {
    Bucket& bucket = buckets[unit];
    double refund = taken[unit] - counted[unit];
    if (unit == kRequests && refund > 0) {  // the bucket may have filled while a connection was awaited in vain
      const double room = bucket.IsLarge(taken[unit]) ? bucket.debt.load() : 2 * bucket.enough - bucket.level;
      refund = std::clamp(room, 0.0, refund);
    }
    bucket.Charge(taken[unit], -refund);
    bucket.used += counted[unit];
  }
  --running;
}

void Gate::Learn(const Demand& demand, const Amounts& counted) {
  constexpr uint32_t kMemory = 16;  // requests
  const uint32_t count = std::min(samples + 1, kMemory);
  samples = count;
  usual_output += (counted[kOutputTokens] - usual_output) / count;
  if (demand.input > 0) {
    input_ratio += (std::clamp(counted[kInputTokens] / demand.input, 0.05, 2.0) - input_ratio) / count;
  }
}

void Gate::Hear(const Signals& signals) {
  for (size_t unit = 0; unit < kUnits; ++unit) {
    if (signals.limit[unit] > 0) {
      buckets[unit].advertised = signals.per_second[unit];
      buckets[unit].spare = std::max(signals.remaining[unit] - signals.limit[unit] / 10, 0.0);
    }
  }
  if (signals.scarce()) {
    scarce = true;
  }
}

void Gate::Reset() {
  constexpr double kFirstOutput = 256;
  open = scarce = false;
  rules = 0;
  allowed = kUnlimited;
  input_ratio = 1;
  usual_output = kFirstOutput;
  samples = 0;
  for (Bucket& bucket : buckets) {
    bucket.enough = bucket.debt = bucket.debt_max = bucket.used = bucket.advertised = 0;
    bucket.spare = -1;
  }
}

void Traffic::Rejected(uint64_t quota, Instant sent) {
  std::atomic<Bin>& place = PlaceOf(quota, NumberOf(sent));
  if (Bin bin = place; bin.number == NumberOf(sent) && bin.rejected < bin.sent) {
    ++bin.rejected;
    place = bin;
  }
}

Traffic::Recent Traffic::Of(uint64_t quota, Instant now) {
  Recent recent;
  int later = 0;
  for (uint32_t age = 0; age < kBins; ++age) {
    Bin bin = PlaceOf(quota, NumberOf(now) - age);
    bin = bin.number == NumberOf(now) - age ? bin : Bin{};
    if (age < kBins / 2) {
      recent.sent += bin.sent;
      recent.rejected += bin.rejected;
    }
    recent.accepted = std::max<double>(recent.accepted, later + bin.sent - bin.rejected);
    later = bin.sent - bin.rejected;
  }
  return recent;
}

}  // namespace aurora::capacity
