// What a provider's refusal says: whether another try makes sense, when, and with which credential.
#include <algorithm>

#include "dataplane/proxy/exchange/state.h"

namespace aurora::exchange {
namespace {

// How long a limit of the provider's account stays used up, in OpenAI's headers; 0: they do not say.
Duration ResetOf(const http::Head& head) {
  const auto of = [&head](std::string_view left, std::string_view reset) {
    const std::string_view count = head.Value(left);
    return count.empty() || count == "0" ? health::ParseReset(head.Value(reset)) : Duration();
  };
  return std::max(of("x-ratelimit-remaining-requests", "x-ratelimit-reset-requests"),
                  of("x-ratelimit-remaining-tokens", "x-ratelimit-reset-tokens"));
}

}  // namespace

// Whether another try makes sense by what the response itself says: its status, x-should-retry, and the pause it asks
// for, which the credential (429) or the model (503, 529) then gets.
bool Exchange::State::AnswerAllowsRetry(const http::Head& head, AttemptFailure failure) {
  attempt.pause = {};
  if (failure == AttemptFailure::kRateLimited && attempt.credential != nullptr) {
    ctx.health->CoolCredential(attempt.credential->slot,
                               ctx.now + PauseOf(head, attempt.provider->resilience.cooldown));
  } else if (head.status == 503 || head.status == 529) {
    attempt.pause = PauseOf(head, Duration());
    if (attempt.pause > Duration()) {
      ctx.health->Rest(TargetOf(attempt.current), ctx.now + attempt.pause);
    }
  }
  const std::string_view should = head.Value("x-should-retry");
  return failure == AttemptFailure::kNone ? should == "true" : should != "false";
}

Duration Exchange::State::PauseOf(const http::Head& head, Duration fallback) const {
  if (const Duration reset = head.status == 429 ? ResetOf(head) : Duration(); reset > Duration()) {
    fallback = reset;
  }
  return health::ParsePause(head.Value("retry-after-ms"), head.Value(http::HeaderId::kRetryAfter),
                            ctx.unix_us / 1'000'000, fallback);
}

}  // namespace aurora::exchange
