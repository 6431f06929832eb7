#include "dataplane/telemetry/tracing/retries.h"

#include <algorithm>

namespace aurora::telemetry {

Reply::Kind KindOfStatus(int status) {
  return status / 100 == 2                                                  ? Reply::Kind::kTaken
         : status == 429 || status == 502 || status == 503 || status == 504 ? Reply::Kind::kLater
                                                                            : Reply::Kind::kRefused;
}

Reply::Kind KindOfGrpc(int code, bool pause) {
  switch (code) {
    case 0:
      return Reply::Kind::kTaken;
    case 1:   // cancelled
    case 4:   // deadline exceeded
    case 10:  // aborted
    case 11:  // out of range
    case 14:  // unavailable
    case 15:  // data loss
      return Reply::Kind::kLater;
    case 8:  // resource exhausted: for now, only if it says for how long
      return pause ? Reply::Kind::kLater : Reply::Kind::kRefused;
    default:
      return Reply::Kind::kRefused;
  }
}

std::optional<Instant> Retries::Next(const Reply& reply, Instant now) {
  if (reply.kind != Reply::Kind::kLater) {
    return std::nullopt;
  }
  constexpr int64_t kFirst = 1'000'000;
  const int64_t ceiling = kFirst << std::min(count_++, 5);
  const Duration own =
      Duration::Micros(ceiling / 2 + static_cast<int64_t>(rng_.Below(static_cast<uint64_t>(ceiling / 2))));
  const Instant next = now + (reply.pause > Duration() ? reply.pause : own);
  return next < give_up_ ? std::optional(next) : std::nullopt;
}

}  // namespace aurora::telemetry
