// Reads from a request log the turns in which a report looks for missed prompt caches.
// Source: docs/internals/spend.md#cache-misses. Thread: one at a time. Errors: those of the log.
// Bounds: a result with kTurnsMax turns ends as if the time had run out.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "aurora/v1/spend.pb.h"
#include "controlplane/admin/usage/request_log.h"

namespace aurora::traffic {

inline constexpr int kTurnsMax = 200'000;
// Providers cache no shorter prompt.
inline constexpr int64_t kCachedTokensMin = 1024;

absl::Status AddTurns(RequestLog& log, const v1::TurnsRequest& request, v1::ConversationTurns& out);
absl::StatusOr<v1::ConversationTurns> ReadOwnTurns(const std::string& traffic_path, const v1::TurnsRequest& request);

}  // namespace aurora::traffic
