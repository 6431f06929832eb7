#include "dataplane/routing/retries/retry.h"

#include <algorithm>
#include <array>

namespace aurora::exchange {
namespace {

// A connection that closes earlier than this after the request was written has not let the provider begin to work.
constexpr Duration kWorkMayStart = Duration::Millis(500);
// The longest pause that a provider may ask for and still be tried again while the client waits.
constexpr Duration kPauseMax = Duration::Seconds(2);
constexpr int kAttemptsMax = 100;

}  // namespace

const FailureRule& RuleOf(AttemptFailure failure) {
  using R = FailureRule;
  static constexpr std::array<FailureRule, 15> kRules = {{
      {"", "", R::kLoad, R::kNo, false, true},  // the provider asks for a retry with x-should-retry
      {"unreachable", "connect", R::kTransport, R::kNo, false, true},
      {"connection lost", "reset", R::kTransport, R::kIfLate, false, true},
      {"no connection in time", "connect_timeout", R::kTransport, R::kNo, false, false},
      {"no response in time", "timeout", R::kTransport, R::kMaybe, false, false},
      {"rate limited", "", R::kLoad, R::kNo, true, false},
      {"server error", "", R::kServer, R::kNo, false, true},
      {"invalid response", "bad_response", R::kTransport, R::kMaybe, false, true},
      {"credential rejected", "", R::kTarget, R::kNo, true, false},
      {"model failed", "", R::kTarget, R::kNo, false, false},
      {"wrong account", "", R::kMismatch, R::kNo, true, false},
      {"context window exceeded", "", R::kMismatch, R::kNo, false, false},
      {"content policy", "", R::kMismatch, R::kNo, false, false},
      {"too large for the quota", "", R::kTarget, R::kNo, true, false},
      {"hedged", "hedged", R::kMismatch, R::kMaybe, false, false},
  }};
  static_assert(static_cast<size_t>(AttemptFailure::kHedged) + 1 == kRules.size());
  return kRules[static_cast<size_t>(failure)];
}

AttemptFailure FailureOf(llm::FailureClass failure) {
  using F = AttemptFailure;
  constexpr std::array kOfClass = {F::kNone,        F::kRateLimited,   F::kServerError,   F::kCredentialRejected,
                                   F::kModelFailed, F::kContextWindow, F::kContentPolicy, F::kWrongAccount,
                                   F::kOversized,   F::kModelFailed};
  static_assert(static_cast<size_t>(llm::FailureClass::kUnknownModel) + 1 == kOfClass.size());
  return kOfClass[static_cast<size_t>(failure)];
}

bool MayHaveRun(AttemptFailure failure, Duration since_write) {
  const FailureRule::Ran ran = RuleOf(failure).ran;
  return ran == FailureRule::kMaybe || (ran == FailureRule::kIfLate && since_write > kWorkMayStart);
}

namespace {

bool RecoversSoon(const RetryState& state) {
  return state.pause > Duration() ? state.pause <= kPauseMax : !state.breaker_open;
}

int AttemptsAllowed(AttemptFailure failure, const RetryState& state, bool must_wait) {
  // Rejected credentials cost the provider nothing, and any number of them may stand before one that works.
  const bool unlimited =
      state.max_retries > 0 && (failure == AttemptFailure::kCredentialRejected || (must_wait && state.outlasts));
  return unlimited ? kAttemptsMax : 1 + std::clamp(state.max_retries, 0, kAttemptsMax - 1);
}

}  // namespace

RetryAction DecideRetry(AttemptFailure failure, const RetryState& state) {
  const FailureRule& rule = RuleOf(failure);
  if (!state.replayable || (MayHaveRun(failure, state.since_write) && !state.resend_unanswered)) {
    return RetryAction::kGiveUp;
  }
  const bool next_credential = (rule.next_credential || state.doubts_account) && state.other_credential;
  const bool has_other = state.other_target || next_credential;
  const bool may_wait = failure == AttemptFailure::kRateLimited && state.may_queue && state.may_repeat;
  const bool same_target = rule.same_target && state.may_repeat;
  if (state.may_stay && has_other && state.time_left && (may_wait || (same_target && !state.breaker_open))) {
    return RetryAction::kStay;
  }
  const int allowed = AttemptsAllowed(failure, state, may_wait && !has_other);
  if (rule.cause != FailureRule::kMismatch && (state.attempts >= allowed || !state.time_left)) {
    return RetryAction::kGiveUp;
  }
  // The credentials and servers of one target must not use up the attempt that a fallback needs.
  if (rule.cause != FailureRule::kMismatch && state.attempts > 1 && state.attempts + 1 == allowed &&
      state.other_target) {
    return RetryAction::kNextTarget;
  }
  if (next_credential) {
    return RetryAction::kNextCredential;
  }
  if (rule.cause <= FailureRule::kServer && state.other_server) {
    return RetryAction::kNextServer;
  }
  if (state.other_target) {
    return RetryAction::kNextTarget;
  }
  if (may_wait) {
    return RetryAction::kQueue;
  }
  return same_target && RecoversSoon(state) ? RetryAction::kSameTarget : RetryAction::kGiveUp;
}

}  // namespace aurora::exchange
