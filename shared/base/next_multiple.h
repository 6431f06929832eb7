// NextMultiple: a deadline for periodic work. Timers of one thread that use it with periods that divide each other
// expire together, and so share one wake-up. Thread: any. Pure. Requires: `now` is not negative.
#pragma once

#include "shared/base/time.h"

namespace aurora {

// Returns the first multiple of `period` that is later than `now`.
constexpr Instant NextMultiple(Instant now, Duration period) {
  return now - Duration::Micros(now.micros() % period.micros()) + period;
}

}  // namespace aurora
