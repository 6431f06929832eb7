// What the response of a collector over HTTP means. Source: the OTLP specification, "OTLP/HTTP Response".
// Thread: pure. Always: `why` has no part of a web page, which could repeat a header of the request.
#pragma once

#include <cstdint>
#include <string_view>

#include "dataplane/telemetry/tracing/retries.h"

namespace aurora::otlp {

// `retry_after` is the value of that header, and `unix_us` the present time.
telemetry::Reply ReadHttpResponse(int status, std::string_view retry_after, std::string_view body, int64_t unix_us);

}  // namespace aurora::otlp
