#include "dataplane/proxy/exchange/attempts/retry.h"

#include <algorithm>

namespace aurora::exchange {
namespace {

// A connection that closes earlier than this after the request was written has not let the provider begin to work.
constexpr Duration kWorkMayStart = Duration::Millis(500);
// The longest pause that a provider may ask for and still be tried again while the client waits.
constexpr Duration kPauseMax = Duration::Seconds(2);
constexpr int kAttemptsMax = 100;

enum class Ran : uint8_t { kNo, kIfLate, kMaybe };

// What a class of failure allows.
struct FailureRule {
  Ran ran;
  bool counts;           // against max_retries and the total timeout
  bool next_credential;  // the failure belongs to the credential
  bool same_target;      // a second attempt can have another result while the client waits
};

constexpr FailureRule RuleOf(AttemptFailure failure) {
  switch (failure) {
    case AttemptFailure::kNone:  // the provider asks for a retry with x-should-retry
    case AttemptFailure::kConnect:
    case AttemptFailure::kServerError:
      return {.ran = Ran::kNo, .counts = true, .next_credential = false, .same_target = true};
    case AttemptFailure::kReset:
      return {.ran = Ran::kIfLate, .counts = true, .next_credential = false, .same_target = true};
    case AttemptFailure::kConnectTimeout:
    case AttemptFailure::kModelFailed:
      return {.ran = Ran::kNo, .counts = true, .next_credential = false, .same_target = false};
    case AttemptFailure::kFirstByteTimeout:
      return {.ran = Ran::kMaybe, .counts = true, .next_credential = false, .same_target = false};
    case AttemptFailure::kRateLimited:
    case AttemptFailure::kCredentialRejected:
      return {.ran = Ran::kNo, .counts = true, .next_credential = true, .same_target = false};
    case AttemptFailure::kBadResponse:
      return {.ran = Ran::kMaybe, .counts = true, .next_credential = false, .same_target = true};
    case AttemptFailure::kWrongAccount:
      return {.ran = Ran::kNo, .counts = false, .next_credential = true, .same_target = false};
    case AttemptFailure::kContextWindow:
    case AttemptFailure::kContentPolicy:
      return {.ran = Ran::kNo, .counts = false, .next_credential = false, .same_target = false};
  }
  __builtin_unreachable();
}

}  // namespace

AttemptFailure FailureOf(llm::FailureClass failure) {
  switch (failure) {
    case llm::FailureClass::kNone:
      return AttemptFailure::kNone;
    case llm::FailureClass::kRateLimited:
      return AttemptFailure::kRateLimited;
    case llm::FailureClass::kServerError:
      return AttemptFailure::kServerError;
    case llm::FailureClass::kCredential:
      return AttemptFailure::kCredentialRejected;
    case llm::FailureClass::kModel:
      return AttemptFailure::kModelFailed;
    case llm::FailureClass::kContextWindow:
      return AttemptFailure::kContextWindow;
    case llm::FailureClass::kContentPolicy:
      return AttemptFailure::kContentPolicy;
    case llm::FailureClass::kOtherAccount:
      return AttemptFailure::kWrongAccount;
  }
  __builtin_unreachable();
}

bool MayHaveRun(AttemptFailure failure, Duration since_write) {
  const Ran ran = RuleOf(failure).ran;
  return ran == Ran::kMaybe || (ran == Ran::kIfLate && since_write > kWorkMayStart);
}

RetryAction DecideRetry(AttemptFailure failure, const RetryState& state) {
  const FailureRule rule = RuleOf(failure);
  if (!state.replayable || (MayHaveRun(failure, state.since_write) && !state.resend_unanswered)) {
    return RetryAction::kGiveUp;
  }
  // Rejected credentials cost the provider nothing, and any number of them may stand before one that works.
  const bool unlimited = failure == AttemptFailure::kCredentialRejected && state.max_retries > 0;
  const int allowed = unlimited ? kAttemptsMax : 1 + std::clamp(state.max_retries, 0, kAttemptsMax - 1);
  if (rule.counts && (state.attempts >= allowed || !state.time_left)) {
    return RetryAction::kGiveUp;
  }
  if (rule.next_credential && state.other_credential) {
    return RetryAction::kNextCredential;
  }
  if (state.other_target) {
    return RetryAction::kNextTarget;
  }
  const bool soon = state.pause > Duration() ? state.pause <= kPauseMax : !state.breaker_open;
  return rule.same_target && soon ? RetryAction::kSameTarget : RetryAction::kGiveUp;
}

}  // namespace aurora::exchange
