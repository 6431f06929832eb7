// SpikeWatch: raises the event spend_spike, with its causes, when a team's day is far above its usual one.
// Source: docs/reference/spend.md#spikes. Thread: Tick on one. Errors: a look that fails is repeated at the next turn.
// Always: a node reports a team once a day. Each hub does so, and webhooks send the first of those reports.
#pragma once

#include <cstdint>
#include <vector>

#include "controlplane/admin/causes/spikes.h"
#include "controlplane/admin/handlers/calls.h"
#include "controlplane/service/interval.h"

namespace aurora::admin {

class SpikeWatch {
 public:
  SpikeWatch(const Deps& deps, TrafficCalls& traffic) : deps_(deps), traffic_(traffic) {}

  void Tick(int64_t now_ms);

 private:
  void ReportNew(std::vector<causes::Spike> spikes);
  // Explains one at a time, so that other queries have their turn.
  void Report(std::vector<causes::Spike> spikes);

  const Deps& deps_;
  TrafficCalls& traffic_;
  service::Interval look_{Duration::Seconds(300), /*first_after=*/Duration::Seconds(15)};
};

}  // namespace aurora::admin
