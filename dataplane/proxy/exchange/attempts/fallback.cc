#include "dataplane/proxy/exchange/attempts/fallback.h"

#include <string>

#include "dataplane/translate/translator/request_media.h"

namespace aurora::exchange {
namespace {

constexpr int kCountMax = 128;  // One target has at most 100 more attempts, which the count can still hold.

}  // namespace

void Fallback::Suspend(AttemptFailure failure) {
  if (RuleOf(failure).cause == FailureRule::kMismatch) {
    return;
  }
  if (a_.log_->cause.provider == nullptr) {
    a_.log_->cause = {a_.latest_->provider, failure, a_.latest_->status, a_.latest_->pause_ms};
  }
  RetryState alone = a_.StateAfter(failure, true, a_.route().count);
  alone.attempts = Charged(a_);
  const RetryAction action = DecideRetry(failure, alone);
  if (action != RetryAction::kGiveUp) {
    const Duration backoff = action == RetryAction::kQueue ? kSdkRetryTime / 3 : Duration::Millis(25);
    const bool repeats = action == RetryAction::kSameTarget || action == RetryAction::kQueue;
    a_.log_->suspended.push_back(
        {.target = a_.targets_.current(),
         .charged = Charged(a_),
         .adds_load = action == RetryAction::kSameTarget,
         .due = a_.context_.now + (repeats && alone.pause > Duration() ? alone.pause : backoff)});
  }
}

void Fallback::RepeatOnOtherRoute(int status) {
  constexpr int kCountedMax = 64;  // The count must still hold all retries.
  Attempts::Latest& latest = *a_.latest_;
  latest.status = static_cast<uint16_t>(status);
  a_.LogAttempt(AttemptFailure::kNone);
  if (a_.count_ < kCountedMax) {
    ++a_.count_;
    ++a_.log_->uncharged;
  }

  latest.status = 0;
  latest.sent = false;
  latest.has_head = false;
  latest.location.reset();
}

void Fallback::NoteMismatch(int status) {
  a_.latest_->connection = Attempts::Connection::kResponding;
  a_.latest_->status = static_cast<uint16_t>(status);
  a_.latest_->resumes = true;
  a_.ReportHealth(AttemptFailure::kNone);
  a_.LogAttempt(AttemptFailure::kNone);
  a_.log_->resume_at = a_.context_.now;
  ++a_.log_->uncharged;
}

void Fallback::RenewRetries() {
  if (a_.log_ != nullptr && a_.count_ < kCountMax) {
    a_.log_->uncharged = a_.count_ - 1;
    a_.requeues_ = 0;
    a_.stays_ = 0;
  }
}

bool Fallback::Resume() {
  if (a_.log_ == nullptr || a_.log_->suspended.empty() || a_.context_.now >= a_.deadline_ || a_.count_ >= kCountMax) {
    return false;
  }
  const Attempts::Suspended earlier = a_.log_->suspended.front();
  if (earlier.adds_load && !a_.context_.health->TryRetry(a_.context_.now)) {
    return false;
  }
  if (a_.latest_->status != 0 || a_.latest_->failure != AttemptFailure::kNone) {
    a_.NoteFailure(a_.latest_->failure);
  }
  a_.log_->suspended.erase(a_.log_->suspended.begin());
  a_.log_->resume_at = earlier.due;
  a_.log_->uncharged = a_.count_ - earlier.charged;
  a_.stays_ = 0;
  a_.latest_->resumes = true;
  a_.targets_.MoveTo(earlier.target);
  return true;
}

std::optional<Duration> Fallback::Delay() const {
  return a_.latest_->resumes && a_.log_->resume_at > a_.context_.now
             ? std::optional(a_.log_->resume_at - a_.context_.now)
             : std::nullopt;
}

bool Fallback::Leave(bool replayable) {
  const AttemptFailure failure = a_.latest_->failure;
  if (!replayable || a_.route().count == 1 || a_.targets_.by_account() || failure == AttemptFailure::kContentPolicy) {
    return false;
  }
  if (const RetryState state = a_.StateAfter(failure, replayable, a_.route().count);
      MayHaveRun(failure, state.since_write) && !state.resend_unanswered) {
    return false;
  }
  // A target that was passed over for its cooldown or its quota may accept what this one has rejected.
  const uint32_t preferred = a_.targets_.FirstLeft(a_.route().RoleAt(a_.targets_.current()));
  if (preferred < a_.targets_.current() &&
      (failure == AttemptFailure::kNone || RuleOf(failure).cause == FailureRule::kTarget)) {
    a_.NoteFailure(failure);
    ++a_.log_->uncharged;
    a_.targets_.MoveTo(preferred);
    return true;
  }
  return Resume();
}

bool Fallback::Skip(bool for_search) {
  const model::TargetRole role = a_.route().RoleAt(a_.targets_.current());
  const uint32_t none = a_.route().count;
  a_.Cancel();
  for (const uint32_t next :
       {for_search ? a_.targets_.FirstLeft(model::TargetRole::kSearch) : none, a_.targets_.NextOfRole(),
        a_.targets_.FirstLeft(role == model::TargetRole::kSearch ? model::TargetRole::kRegular : role)}) {
    if (next != none) {
      a_.targets_.MoveTo(next);
      return true;
    }
  }
  if (Resume()) {
    return true;
  }
  ++a_.count_;  // The request's record names this target, so its attempt counts.
  return false;
}

[[gnu::cold]] bool Fallback::LeaveUnable(int status, std::string_view error, std::string_view request) {
  const uint32_t next = a_.targets_.NextOfRole();
  const bool may_go_on = a_.route().alias != nullptr && next < a_.route().count && !a_.targets_.by_account() &&
                         a_.context_.now < a_.deadline_;
  if (!may_go_on || !dialect::SaysMediaAreUnsupported(error) || dialect::MediaOfConversation(request) == 0) {
    return false;
  }
  NoteMismatch(status);
  a_.targets_.MoveTo(next);
  return true;
}

// After a provider's failure, a 400 would tell the client not to repeat a request that may succeed later.
admission::Rejection Fallback::SkipError(const llm::ApiError& error) const {
  if (a_.log_ == nullptr || a_.log_->cause.provider == nullptr) {
    return {error};
  }
  const Attempts::Cause& cause = a_.log_->cause;
  const int status =
      cause.status == 429 || cause.status >= 500 ? cause.status : a_.ErrorOf(cause.failure, "").error.status;
  memory::Arena& arena = *a_.context_.arena;
  const std::string_view message =
      arena.Join({"Provider '", cause.provider->name, "' failed (", RuleOf(cause.failure).words,
                  "), and the fallback '", a_.latest_->provider->name, "' cannot serve the request: ", error.message});
  const std::string seconds = std::to_string((cause.pause_ms + 999) / 1000);
  return {{status, "provider_error", message, ""},
          model::OutcomeOf(status),
          cause.pause_ms == 0 ? "" : arena.Join({"Retry-After: ", seconds, "\r\n"})};
}

}  // namespace aurora::exchange
