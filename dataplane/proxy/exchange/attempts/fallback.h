// Fallback: what follows if a target cannot help a request. It is a view of the request's Attempts.
// Source: docs/reference/retries.md#when-a-fallback-cannot-help. Thread: one loop. Pure. Lifetime: one call.
// Always: a request gets every attempt that it would have had without its fallbacks, as far as its time and the retry
// budget allow.
#pragma once

#include <optional>
#include <string_view>

#include "dataplane/proxy/exchange/attempts/attempts.h"

namespace aurora::exchange {

class Fallback {
 public:
  explicit Fallback(Attempts& attempts) : a_(attempts) {}

  // The attempts that count against the current target's retries.
  static int Charged(const Attempts& of) { return of.count_ - (of.log_ == nullptr ? 0 : of.log_->uncharged); }

  // The request is about to leave the target that has failed. Notes the retries that it has left there.
  void Suspend(AttemptFailure failure);

  // The provider has rejected the call before execution, and gets it again in another form. That costs no retry.
  void RepeatOnOtherRoute(int status);

  // The provider has worked, but the request does not suit it. The next attempt begins at once, and costs no retry.
  void NoteMismatch(int status);

  // The attempt has done a part of the work, which is paid and kept. If it fails, it counts as the first one.
  void RenewRetries();

  // True in these four: another attempt follows, after Delay().
  // Returns to a suspended target.
  bool Resume();
  // The attempt has failed, and neither a retry nor a later target is left.
  bool Leave(bool replayable);
  // The target cannot serve this request; `for_search`: because it cannot search.
  bool Skip(bool for_search);
  // `error` is the start of the provider's response, and may say that the model takes no media of `request`.
  bool LeaveUnable(int status, std::string_view error, std::string_view request);
  // Empty: at once.
  std::optional<Duration> Delay() const;

  // For a request whose last target was skipped with this error.
  admission::Rejection SkipError(const llm::ApiError& error) const;

 private:
  Attempts& a_;
};

}  // namespace aurora::exchange
