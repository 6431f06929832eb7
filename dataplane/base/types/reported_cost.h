// How TokenCounts::charged_nano_usd tells a reported cost of 0 from none. Thread: a constant.
#pragma once

#include <cstdint>

namespace aurora::model {

// The response states that the request costs nothing. The request log keeps this value, so that repricing knows it too.
inline constexpr int64_t kReportedAsFree = -1;

}  // namespace aurora::model
