#include "dataplane/telemetry/records/pace.h"

#include <algorithm>
#include <utility>

namespace aurora::records {

void Pace::OnReply(const telemetry::Reply& reply, size_t records, double time_used) {
  using Kind = telemetry::Reply::Kind;
  constexpr double kTimeUsedMax = 0.75;

  if (reply.kind == Kind::kTaken) {
    const bool was_paused = std::exchange(failures_, 0) > 0;
    accepted_ = records;
    if (was_paused && steady_ > 0) {
      --steady_;
      return;
    }

    const double growth_max = was_paused || steady_ > 0 ? 1.125 : 2;
    const double growth = std::clamp(kTimeUsedMax / std::max(time_used, 0.01), 1.0, growth_max);
    records_max_ = std::max(records_max_, static_cast<size_t>(static_cast<double>(records) * growth) + 1);
    return;
  }

  // Only another message can help against an error or a timeout.
  const size_t half = std::max<size_t>(records / 2, 1);
  ++failures_;
  if (reply.kind == Kind::kRefused || time_used > kTimeUsedMax) {
    records_max_ = half;
    return;
  }

  // A collector may limit requests and not records. So a size near the last accepted one first gets a few pauses.
  constexpr int64_t kPausesFirst = 3;
  const bool is_near_accepted = half <= accepted_;
  if (failures_ <= (is_near_accepted ? kPausesFirst : 1)) {
    return;
  }

  constexpr int kSteadyMessages = 30;
  const bool has_outgrown = is_near_accepted && records > accepted_;
  const size_t smaller = is_near_accepted ? half : std::max<size_t>(records / 4, 1);
  records_max_ = has_outgrown ? accepted_ : smaller;
  steady_ = has_outgrown ? kSteadyMessages : 0;
}

Duration Pace::NextBackoff(Rng& rng) {
  constexpr int64_t kFirstMs = 500;
  constexpr int64_t kLongestMs = 30'000;
  const int64_t ceiling_ms = std::min(kFirstMs << backoffs_, kLongestMs);
  backoffs_ += ceiling_ms < kLongestMs ? 1 : 0;
  return Duration::Millis(ceiling_ms - static_cast<int64_t>(rng.Below(static_cast<uint64_t>(ceiling_ms / 2))));
}

}  // namespace aurora::records
