// Calendar periods in UTC: which one a moment is in, and when it begins. Source: ours; a week begins on Monday, as in
// ISO 8601. Thread: stateless. Units: seconds since 1970. Always: PeriodAt(w, PeriodStart(w, p)) == p.
#pragma once

#include <cstdint>

#include "dataplane/limits/ledger/types.h"

namespace aurora::quota {

// The number of the period; 0 for windows without one. Requires: unix_seconds >= 0.
uint32_t PeriodAt(Window window, int64_t unix_seconds);
int64_t PeriodStart(Window window, uint32_t period);

}  // namespace aurora::quota
