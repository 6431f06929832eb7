// What a request can cost at least and at most, which decides near the end of a budget.
// Source: docs/reference/limits.md#estimates. Thread: pure.
#pragma once

#include <cstddef>
#include <cstdint>

#include "dataplane/limits/admission/charges.h"

namespace aurora::charges {

// Sets the money of `hold.booked`, and its least and most cost. `usual`: the tokens that are expected.
void EstimateCost(Hold& hold, const model::Price& price, model::TokenCounts usual, int64_t output_max);
// Of the booking at this index.
quota::CostRange RangeOf(const Hold& hold, size_t index);
// Whether only the estimates of jobs keep that booking from its limit, of which `rest` is left beside them.
bool IsHeldByJobs(const Hold& hold, size_t index, int64_t rest);

}  // namespace aurora::charges
