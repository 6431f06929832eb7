// Latencies: how long models take until their answers begin, as one loop sees it. Operators see it, and aliases with
// the strategy "latency" choose by it. Streams are kept apart, because a whole answer begins when it is complete.
// Thread: one loop. Time: passed in, monotonic. Bounds: one small struct for each model slot.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "dataplane/base/types/types.h"
#include "shared/base/time.h"

namespace aurora::health {

class Latencies {
 public:
  // A model that nobody has asked for so long is worth one request that finds out.
  static constexpr Duration kForgetAfter = Duration::Seconds(30);

  void Asked(model::Slot model, bool stream, Instant now);
  void Answered(model::Slot model, bool stream, Duration took);

  // The mean of the latest answers; 0 = none has come yet.
  Duration Mean(model::Slot model, bool stream) const;

  // For sorting, the best first. Means that differ by less than about a quarter have the same rank, so that small
  // differences do not take conversations away from their provider's prompt cache. 0: forgotten. kUnanswered: asked,
  // but no answer has come yet.
  static constexpr uint32_t kUnanswered = 1000;
  uint32_t Rank(model::Slot model, bool stream, Instant now) const;

 private:
  struct Seen {
    std::array<Duration, 2> mean;  // whole answers, streams
    std::array<Instant, 2> asked;  // the latest request; 0 = never
  };
  std::vector<Seen> models_;  // indexed by slot
};

}  // namespace aurora::health
