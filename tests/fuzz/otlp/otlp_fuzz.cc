// No response of a collector makes the exporter drop a message that got 200, or pause for a negative time.
#include <cstdint>
#include <string_view>

#include "dataplane/telemetry/otlp/http_response.h"
#include "shared/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using aurora::telemetry::Reply;
  constexpr int64_t kNowUs = 1'800'000'000'000'000;
  const std::string_view text(reinterpret_cast<const char*>(data), size);

  AURORA_CHECK(!aurora::otlp::ReadHttpResponse(200, "", text, kNowUs).bad_message);

  const Reply busy = aurora::otlp::ReadHttpResponse(503, text, text, kNowUs);
  AURORA_CHECK(busy.kind == Reply::Kind::kLater && busy.pause >= aurora::Duration());
  return 0;
}
