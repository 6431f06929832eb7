// TeamSpend: tokens and cost by top-level team, provider and model, for the metrics.
// Thread: Add on one; Read on any. Bounds: the first kTeamsMax teams and kSeriesMax combinations that this process
// sees. Later ones count under "other", so the series still add up to the total.
// Always: no label names a person.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/telemetry/metering/usage_ring.h"
#include "shared/base/string_map.h"

namespace aurora::metering {

class TeamSpend {
 public:
  static constexpr size_t kTeamsMax = 200;
  static constexpr size_t kSeriesMax = 2000;  // and one more for each team

  struct Series {
    std::string team;
    std::string provider;
    std::string model;
    uint64_t input_tokens = 0;
    uint64_t output_tokens = 0;
    uint64_t cost_nano_usd = 0;
    uint64_t cache_read_tokens = 0;
    uint64_t cache_write_tokens = 0;
    // A counter cannot fall, so requests with negative prompt cache savings are added up separately.
    uint64_t cache_gain_nano_usd = 0;
    uint64_t cache_loss_nano_usd = 0;
  };

  // Counts those of the first `count` records of the ring that used tokens or cost something.
  void Add(const UsageRing& ring, size_t count);
  std::vector<Series> Read() const;

 private:
  Series& Find(std::string_view team, std::string_view provider, std::string_view model);

  mutable std::mutex mutex_;  // guards the rest
  std::deque<Series> series_;
  StringMap<Series*> by_labels_;
  StringSet teams_;
  Series* last_ = nullptr;
  std::string labels_;
};

}  // namespace aurora::metering
