// Ranking: the parts of a list of requests that concern latency and cost, which are two lower bounds and an order.
// Source: docs/reference/usage.md#searching-the-log. Thread: pure. Errors: InvalidArgument names the field.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "aurora/v1/admin.pb.h"

namespace aurora::traffic {

class Ranking {
 public:
  static absl::Status Check(const v1::ListUsageRequest& request);
  explicit Ranking(const v1::ListUsageRequest& request);

  // Returns false if the list has the newest requests first.
  bool sorts() const { return order_ != Order::kNewest; }
  // Returns false for a request below a bound, and for one that cannot displace those that KeepHighest has kept.
  bool Admits(int64_t latency_us, int64_t cost_nano_usd) const;
  // Sorts the entries, and keeps as many as fit into a page of `size`. Of equal ones, the newest come first.
  void KeepHighest(size_t size, v1::ListUsageResponse& page);

 private:
  enum class Order : uint8_t { kNewest, kLatency, kCost };

  int64_t ValueOf(int64_t latency_us, int64_t cost_nano_usd) const {
    return order_ == Order::kLatency ? latency_us : cost_nano_usd;
  }

  Order order_ = Order::kNewest;
  int64_t min_latency_us_ = 0;
  int64_t min_cost_nano_usd_ = 0;
  int64_t lowest_kept_ = -1;
};

// With the names of the keys, a page must fit into the 1 MiB of a response between nodes.
inline constexpr size_t kLogPageBytesMax = size_t{800} << 10;

}  // namespace aurora::traffic
