#include "dataplane/routing/retries/pause.h"

#include <algorithm>

#include "dataplane/routing/health/health.h"

namespace aurora::exchange {

namespace {

// How long a limit of the provider's account stays used up, by OpenAI's headers; 0: they do not say.
Duration ResetOf(const http::Head& head) {
  const auto of = [&head](std::string_view left, std::string_view reset) {
    const std::string_view count = head.Value(left);
    return count.empty() || count == "0" ? health::ParseReset(head.Value(reset)) : Duration();
  };
  return std::max(of("x-ratelimit-remaining-requests", "x-ratelimit-reset-requests"),
                  of("x-ratelimit-remaining-tokens", "x-ratelimit-reset-tokens"));
}

}  // namespace

Duration PauseOf(const http::Head& head, int64_t unix_us, Duration fallback) {
  if (const Duration reset = head.status == 429 ? ResetOf(head) : Duration(); reset > Duration()) {
    fallback = reset;
  }
  return health::ParsePause(head.Value("retry-after-ms"), head.Value(http::HeaderId::kRetryAfter), unix_us / 1'000'000,
                            fallback);
}

}  // namespace aurora::exchange
