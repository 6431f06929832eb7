// Metrics: this node's findings about its providers, and the requests that it has sent through peers. Thread: any.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <vector>

#include "dataplane/routing/reach/findings.h"
#include "shared/metrics/metrics.h"

namespace aurora::reach {

class Metrics final : public metrics::Source {
 public:
  void SetFindings(std::vector<Finding> findings);
  void CountForwarded() { forwarded_.fetch_add(1, std::memory_order_relaxed); }

 private:
  void CollectInto(metrics::Families& families) const override;

  mutable std::mutex mutex_;
  std::vector<Finding> findings_;  // guarded by mutex_
  std::atomic<uint64_t> forwarded_{0};
};

}  // namespace aurora::reach
