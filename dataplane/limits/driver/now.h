// The present time, as the cores of limits take it. Thread: any.
#pragma once

#include <chrono>

#include "dataplane/limits/ledger/types.h"
#include "shared/uv/loop.h"

namespace aurora::limits {

inline int64_t UnixMs() {
  return std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
}

// A running keeper gets its time from LedgerClock instead.
inline quota::Moment Now() {
  const auto unix_time = std::chrono::system_clock::now().time_since_epoch();
  return {uv::Loop::Now(), std::chrono::duration_cast<std::chrono::seconds>(unix_time).count()};
}

}  // namespace aurora::limits
