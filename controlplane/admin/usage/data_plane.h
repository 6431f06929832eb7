// Calls this node's data plane. Source: proto/aurora/v1/local.proto.
// Thread: blocks, so only a worker's thread may call it. Bounds: `within`.
// Errors: Unavailable if the data plane does not respond; Internal if it returns an error.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "aurora/v1/local.pb.h"
#include "shared/base/time.h"
#include "shared/config/config.h"

namespace aurora::traffic {

inline constexpr Duration kAskTimeout = Duration::Seconds(5);
inline constexpr size_t kAnswerBytesMax = 4 << 20;  // of a JSON result

absl::StatusOr<std::string> CallDataPlane(const config::Config& config, const v1::DataPlaneCall& call,
                                          Duration within = kAskTimeout);

}  // namespace aurora::traffic
