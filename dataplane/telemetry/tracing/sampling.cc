#include "dataplane/telemetry/tracing/sampling.h"

namespace aurora::telemetry {

bool Sampling::Samples(const std::optional<SpanContext>& parent, uint64_t trace_low) const {
  if (by_parent && parent.has_value()) {
    return parent->sampled();
  }
  constexpr double kIds = 9223372036854775808.0;  // 2^63: the highest bit is left out, as other programs do
  return ratio >= 1 || static_cast<double>(trace_low >> 1) < ratio * kIds;
}

}  // namespace aurora::telemetry
