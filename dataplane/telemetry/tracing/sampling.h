// Sampling: which requests are traced. Source: OpenTelemetry's built-in samplers. Thread: a value.
// Always: two programs with the same ratio agree on a trace, because its id decides.
#pragma once

#include <cstdint>
#include <optional>

#include "dataplane/telemetry/tracing/trace_context.h"

namespace aurora::telemetry {

struct Sampling {
  bool by_parent = true;  // a caller that sends a traceparent decides
  double ratio = 1;       // of the others

  bool Samples(const std::optional<SpanContext>& parent, uint64_t trace_low) const;
};

}  // namespace aurora::telemetry
