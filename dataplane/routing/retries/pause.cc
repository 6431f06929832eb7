#include "dataplane/routing/retries/pause.h"

#include <algorithm>
#include <charconv>

#include "dataplane/http/payload/failure_class.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/routing/health/health.h"

namespace aurora::exchange {

namespace {

bool IsUsedUp(std::string_view remaining) {
  return remaining.empty() || remaining == "0";
}

// How long a limit of the provider's account stays used up, by OpenAI's headers; 0: they do not say.
Duration ResetOf(const http::Head& head) {
  const auto of = [&head](std::string_view left, std::string_view reset) {
    return IsUsedUp(head.Value(left)) ? health::ParseReset(head.Value(reset)) : Duration();
  };
  return std::max(of("x-ratelimit-remaining-requests", "x-ratelimit-reset-requests"),
                  of("x-ratelimit-remaining-tokens", "x-ratelimit-reset-tokens"));
}

// X-RateLimit-Reset is Unix time in milliseconds at OpenRouter. Others send Unix time in seconds, or a number of
// seconds.
Duration UntilReset(std::string_view value, int64_t unix_us) {
  value.remove_prefix(value.starts_with('"') ? 1 : 0);
  int64_t number = 0;
  if (std::from_chars(value.data(), value.data() + value.size(), number).ec != std::errc() || number < 0) {
    return {};
  }
  constexpr int64_t kYear2001 = 1'000'000'000;
  const int64_t ms = number >= kYear2001 * 1000 ? number : number * 1000;
  return Duration::Millis(std::clamp<int64_t>(number >= kYear2001 ? ms - unix_us / 1000 : ms, 0, 3'600'000));
}

Duration RetryAfter(const http::Head& head, int64_t unix_us, Duration fallback) {
  return health::ParsePause(head.Value("retry-after-ms"), head.Value(http::HeaderId::kRetryAfter), unix_us / 1'000'000,
                            fallback);
}

// The error event of a stream comes too late for headers, so it may hold them itself.
Duration RetryAfterInEvent(std::string_view events, int64_t unix_us) {
  const auto value_of = [events](std::string_view name) {
    const size_t at = events.find(name);
    std::string_view rest = at == std::string_view::npos ? std::string_view() : events.substr(at + name.size());
    rest.remove_prefix(std::min(rest.find_first_not_of(":\" "), rest.size()));
    return rest.substr(0, rest.find_first_of("\",}"));
  };
  const std::string_view lower = value_of(R"("retry-after")");
  const std::string_view seconds = lower.empty() ? value_of(R"("Retry-After")") : lower;
  return health::ParsePause(value_of(R"("retry-after-ms")"), seconds, unix_us / 1'000'000, Duration());
}

}  // namespace

Duration PauseOf(const http::Head& head, int64_t unix_us, Duration fallback) {
  const Duration named = head.status == 429 ? PauseOf429(head, "", unix_us, Duration::Max()) : Duration();
  return named > Duration() ? named : RetryAfter(head, unix_us, fallback);
}

Duration PauseOf429(const http::Head& head, std::string_view body, int64_t unix_us, Duration patience) {
  const Duration reset = ResetOf(head);
  const bool used_up = IsUsedUp(head.Value("x-ratelimit-remaining"));
  const Duration implied =
      std::max({reset < patience ? reset : Duration(), health::ParseReset(llm::RetryDelayIn(body)),
                head.status == 200 ? RetryAfterInEvent(body, unix_us) : Duration(),
                UntilReset(used_up ? head.Value("x-ratelimit-reset") : "", unix_us),
                UntilReset(llm::FindMember(body, "error.metadata.headers.X-RateLimit-Reset"), unix_us)});
  return RetryAfter(head, unix_us, implied);
}

}  // namespace aurora::exchange
