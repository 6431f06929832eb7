// SpanContext: which trace and span a request belongs to, as headers carry it from one program to the next.
// Source: W3C Trace Context, level 2. Thread: pure. Bounds: of `tracestate`, kTracestateMax bytes are passed on.
// Errors: a `traceparent` that breaks the specification counts as missing, and so does the `tracestate` beside it. A
// `tracestate` that breaks it is dropped alone.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "shared/http/encoder.h"
#include "shared/http/message.h"

namespace aurora::telemetry {

inline constexpr size_t kTracestateMax = 512;
inline constexpr uint8_t kSampled = 1;
inline constexpr uint8_t kRandomId = 2;  // the low bytes of the trace id are random

struct SpanContext {
  uint64_t trace_high = 0;
  uint64_t trace_low = 0;
  uint64_t span = 0;
  uint8_t flags = 0;

  bool sampled() const { return (flags & kSampled) != 0; }
  bool operator==(const SpanContext&) const = default;
};

std::optional<SpanContext> ParseTraceparent(std::string_view value);
// The members of a `tracestate` that are passed on; "" if one of them is malformed.
std::string CleanTracestate(std::string_view value);

struct Incoming {
  std::optional<SpanContext> parent;
  std::string tracestate;  // "" without a parent
};
Incoming ReadContext(const http::Head& head);

// "traceparent: …\r\n", and a line for a `tracestate` that is not empty.
void AppendContext(const SpanContext& context, std::string_view tracestate, http::Buffer& out);

}  // namespace aurora::telemetry
