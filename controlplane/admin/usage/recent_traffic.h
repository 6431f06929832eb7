// What the newest rows of this node's request log say about its providers. Thread: blocks, so a worker's.
// Bounds: 2000 rows; the rates of a busier node are extrapolated from them. Errors: those of SQLite.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "aurora/v1/admin.pb.h"

namespace aurora::traffic {

// Sets the rates of requests. It also clears the failure of a key that has served a request since, because a loop of
// the data plane does not see the successes of the others.
absl::Status FillRecentTraffic(const std::string& path, int64_t unix_us, v1::GetProviderStatusResponse* status);

}  // namespace aurora::traffic
