// Spans: a finished request as OpenTelemetry sees it: a server span, and a client span for each attempt at a provider.
// Source: the conventions for HTTP and generative AI (names.h). What they have no name for begins with "aurora.".
// Thread: pure. Units: microseconds since 1970.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "dataplane/telemetry/tracing/names.h"
#include "dataplane/telemetry/tracing/trace.h"

namespace aurora::telemetry {

using Value = std::variant<bool, int64_t, double, std::string, std::vector<std::string>>;

struct Attribute {
  std::string_view key;
  Value value;
};

struct Span {
  std::string name;
  bool client = false;  // else of kind server
  SpanContext context;
  uint64_t parent = 0;
  std::string tracestate;
  int64_t began_us = 0;
  int64_t ended_us = 0;
  std::vector<Attribute> attributes;
  bool failed = false;
  std::string message;  // why, if it failed
};

struct SpanOptions {
  std::string node_id = {};
  bool tls = false;  // clients use https
  Conventions conventions = Conventions::kV141;
};

// The request's span comes first.
std::vector<Span> SpansOf(const Trace& trace, const SpanOptions& options);

}  // namespace aurora::telemetry
