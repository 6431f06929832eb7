// Interval: decides when periodic work is due. Thread: one. Units: milliseconds of the wall clock.
// Always: a clock that is set back delays the work by at most one interval.
#pragma once

#include <algorithm>
#include <cstdint>

#include "shared/base/time.h"

namespace aurora::service {

class Interval {
 public:
  explicit Interval(Duration every, Duration first_after = Duration()) : every_(every), wait_(first_after) {}

  // Returns true if the work is due, and then begins the next interval.
  bool TakeTurn(int64_t now_ms) {
    began_ms_ = std::min(began_ms_, now_ms);
    if (now_ms - began_ms_ < wait_.millis()) {
      return false;
    }

    began_ms_ = now_ms;
    wait_ = every_;
    return true;
  }

 private:
  Duration every_;
  Duration wait_;
  int64_t began_ms_ = INT64_MAX;
};

}  // namespace aurora::service
