#include "dataplane/telemetry/tracing/trace.h"

#include <utility>

#include "shared/http/url.h"

namespace aurora::telemetry {

std::unique_ptr<Trace> Recorder::Begin(const http::Head& head, Rng& rng) const {
  constexpr size_t kPathMax = 256;
  auto trace = std::make_unique<Trace>();
  trace->method = http::MethodName(head.method);
  trace->path = http::PathOf(head.target).substr(0, kPathMax);
  trace->passes_on = !traces;
  if (!traces) {
    return trace;
  }
  Incoming incoming = ReadContext(head);
  SpanContext& context = trace->context;
  if (incoming.parent.has_value()) {
    context = *incoming.parent;
    trace->parent = context.span;
    trace->tracestate = std::move(incoming.tracestate);
  } else {
    context = {rng.Next(), rng.Next() | 1, 0, kRandomId};  // an id is never 0
  }
  context.span = rng.Next() | 1;
  context.flags = static_cast<uint8_t>((context.flags & kRandomId) |
                                       (sampling.Samples(incoming.parent, context.trace_low) ? kSampled : 0));
  return trace;
}

}  // namespace aurora::telemetry
