// Counts: what became of spans and exports, for /metrics. Thread: any.
#pragma once

#include <atomic>
#include <cstdint>

#include "shared/metrics/metrics.h"

namespace aurora::otlp {

class Counts final : public metrics::Source {
 public:
  std::atomic<uint64_t> sent{0};          // spans that the collector took
  std::atomic<uint64_t> unqueued{0};      // spans for which there was no room
  std::atomic<uint64_t> untaken{0};       // spans that the collector did not take
  std::atomic<uint64_t> trace_errors{0};  // requests to the collector that failed
  std::atomic<uint64_t> metric_errors{0};

 private:
  void CollectInto(metrics::Families& families) const override;
};

}  // namespace aurora::otlp
