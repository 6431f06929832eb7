// Chooses targets and reports their results. The texts are in dataplane/proxy/exchange/attempts/errors.cc.
#include "dataplane/proxy/exchange/attempts/attempts.h"

#include <algorithm>

#include "dataplane/http/payload/conversation.h"
#include "shared/http/url.h"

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

// `routed`: this gateway has chosen the path. On one that the client chose, a status may only mean that the credential
// lacks a permission.
AttemptFailure FailureOfStatus(int status, bool routed) {
  if (status < 400 || (!routed && status != 429 && status < 500)) [[likely]] {
    return AttemptFailure::kNone;
  }
  return FailureOf(llm::ClassOfStatus(status));
}

bool LeadsElsewhere(AttemptFailure failure) {
  return RuleOf(failure).cause >= FailureRule::kTarget;
}

// The provider itself has worked.
bool SparesBreaker(AttemptFailure failure) {
  return RuleOf(failure).cause >= FailureRule::kLoad;
}

}  // namespace

Duration PauseOf(const http::Head& head, int64_t unix_us, Duration fallback) {
  if (const Duration reset = head.status == 429 ? ResetOf(head) : Duration(); reset > Duration()) {
    fallback = reset;
  }
  return health::ParsePause(head.Value("retry-after-ms"), head.Value(http::HeaderId::kRetryAfter), unix_us / 1'000'000,
                            fallback);
}

void Attempts::Start(bool stream, std::string_view conversation) {
  latest_ = {};
  const int credential = by_account_ ? PickAccount() : PickHealthy(conversation);
  latest_.provider = &ProviderAt(current_);
  latest_.credential = credential < 0 ? nullptr : &latest_.provider->credentials[static_cast<size_t>(credential)];
  latest_.connection = Connection::kPending;
  stream_ = stream;
  if (++count_ == 1) {
    first_start_ = context_.now;
    deadline_ = context_.now + latest_.provider->timeouts.total;
  }
  if (route_.by_latency) {
    context_.health->latencies().Asked(TargetAt(current_).model, stream, context_.now);
  }
}

uint32_t Attempts::EndOfRole() const {
  uint32_t end = route_.count;
  while (end > current_ + 1U && RoleAt(end - 1) != RoleAt(current_)) {
    --end;
  }
  return end;
}

// The Pick methods set current_ and return the index of a credential, or -1.
// This one takes the first target whose breaker lets the request pass and that has a credential which is ready.
int Attempts::PickHealthy(std::string_view conversation) {
  health::Health& health = *context_.health;
  const uint32_t first = current_;
  const uint32_t end = EndOfRole();
  for (; current_ < end; ++current_, tried_ = 0) {
    const model::Provider& provider = ProviderAt(current_);
    const size_t credentials = provider.credentials.size();
    const uint64_t affinity = credentials > 1 ? llm::ConversationOf(conversation) : 0;
    const int index = credentials == 0 ? -1 : health.ChooseCredential(provider, tried_, context_.now, affinity);
    if ((index >= 0 || credentials == 0) && health.TryTarget(TargetAt(current_), context_.now)) {
      return index;
    }
  }
  return PickLeastBad(first, end);
}

// The provider's own error helps a client more than ours. So the request is sent all the same: to a target whose
// breaker is closed if there is one, and with the credential whose cooldown ends first.
int Attempts::PickLeastBad(uint32_t first, uint32_t end) {
  health::Health& health = *context_.health;
  Instant soonest = Instant::Never();
  bool chosen_open = true;
  int credential = -1;
  uint32_t chosen = first;
  for (uint32_t i = first; i < end; ++i) {
    Instant ready;
    const int index = health.SoonestCredential(ProviderAt(i), context_.now, ready);
    const bool open = health.Breaker(TargetAt(i), context_.now) == health::BreakerState::kOpen;
    if (index >= 0 && (chosen_open == open ? ready < soonest : chosen_open)) {
      chosen_open = open;
      soonest = ready;
      chosen = i;
      credential = index;
    }
  }
  current_ = static_cast<uint8_t>(chosen);
  latest_.in_cooldown = soonest != Instant::Never() && soonest > context_.now;
  (void)health.TryTarget(TargetAt(current_), context_.now);  // its result counts whatever the breaker says
  return credential;
}

// The order is fixed, so that every node finds an account's objects again.
int Attempts::PickAccount() {
  (void)context_.health->TryTarget(TargetAt(current_), context_.now);  // no other target can take its place
  return ProviderAt(current_).credentials.empty() ? -1 : account_;
}

void Attempts::Withdraw() {
  context_.health->Unknown(TargetAt(current_));
  latest_.connection = Connection::kNone;
}

void Attempts::Cancel() {
  Withdraw();
  --count_;
}

bool Attempts::SkipTarget() {
  if (current_ + 1U >= EndOfRole()) {
    Withdraw();
    return false;
  }
  Cancel();
  ++current_;
  tried_ = 0;
  return true;
}

void Attempts::Drop(Outbox& out) {
  if (latest_.connection == Connection::kNone) {
    return;
  }
  if (latest_.connection == Connection::kPending) {
    context_.health->Unknown(TargetAt(current_));
  }
  latest_.connection = Connection::kNone;
  if (out.dial != nullptr) {
    out.dial = nullptr;  // the driver has not acted on it yet
  } else {
    out.close_upstream = true;
  }
}

bool Attempts::OnResponse(const http::Head& head, llm::FailureClass in_body, bool replayable,
                          bool maybe_other_account) {
  health::Health& health = *context_.health;
  latest_.connection = Connection::kResponding;
  latest_.status = static_cast<uint16_t>(head.status);
  latest_.failure = in_body == llm::FailureClass::kNone ? FailureOfStatus(head.status, routed_) : FailureOf(in_body);
  if (latest_.credential != nullptr) {
    if (latest_.failure == AttemptFailure::kCredentialRejected) [[unlikely]] {
      health.credentials().Rejected(latest_.credential->slot, head.status, context_.now);
    } else if (head.status >= 400 || health.credentials().troubled()) [[unlikely]] {
      health.credentials().Answered(latest_.credential->slot, head.status, context_.now);
    }
    if (latest_.failure == AttemptFailure::kNone && latest_.in_cooldown) {
      health.WakeCredential(latest_.credential->slot);
    }
  }
  if (head.status / 100 == 2 && latest_.failure == AttemptFailure::kNone) [[likely]] {
    health.Responding(TargetAt(current_));
  } else {
    ReportHealth(latest_.failure);
  }
  if (head.status < 400 && latest_.failure == AttemptFailure::kNone) {
    health.latencies().Answered(TargetAt(current_).model, stream_, context_.now - latest_.written);
    return false;
  }
  // A credential may lack only this permission, so it gets no cooldown.
  if (head.status == 403 && latest_.failure == AttemptFailure::kNone && routed_ && !by_account_ &&
      HasOtherCredential(AttemptFailure::kWrongAccount)) {
    latest_.failure = AttemptFailure::kWrongAccount;
    return Retry(latest_.failure, replayable);
  }
  return (maybe_other_account && in_body == llm::FailureClass::kNone &&
          Retry(AttemptFailure::kWrongAccount, replayable)) ||
         (ResponseAllowsRetry(head, latest_.failure) &&
          Retry(latest_.failure == AttemptFailure::kNone ? AttemptFailure::kServerError : latest_.failure, replayable));
}

// Also passes on the pause that the response asks for: to the credential after 429, to the model after 503 and 529.
bool Attempts::ResponseAllowsRetry(const http::Head& head, AttemptFailure failure) {
  if (failure == AttemptFailure::kRateLimited && latest_.credential != nullptr) {
    const Duration cooldown = PauseOf(head, context_.unix_us, latest_.provider->resilience.cooldown);
    context_.health->CoolCredential(latest_.credential->slot, context_.now + cooldown);
  } else if (failure == AttemptFailure::kCredentialRejected && latest_.credential != nullptr &&
             (latest_.provider->credentials.size() > 1 || route_.count > 1)) {
    context_.health->CoolCredential(latest_.credential->slot, context_.now + latest_.provider->resilience.cooldown);
  } else if (head.status == 503 || head.status == 529) {
    latest_.pause = PauseOf(head, context_.unix_us, Duration());
    if (latest_.pause > Duration()) {
      context_.health->Rest(TargetAt(current_), context_.now + latest_.pause);
    }
  }
  const std::string_view should = head.Value("x-should-retry");
  if (LeadsElsewhere(failure)) {
    return true;  // the header is about the same request again, and the next attempt goes elsewhere
  }
  return failure == AttemptFailure::kNone ? should == "true" : should != "false";
}

bool Attempts::OnFailure(AttemptFailure failure, bool replayable) {
  latest_.connection = Connection::kNone;
  latest_.failure = failure;
  ReportHealth(failure);
  return failure != AttemptFailure::kNone && Retry(failure, replayable);
}

void Attempts::OnEnded(AttemptFailure failure) {
  if (!SparesBreaker(failure)) [[unlikely]] {
    ReportHealth(failure);
  } else if (latest_.failure == AttemptFailure::kNone) {  // else its body has begun with an error
    context_.health->Completed(TargetAt(current_));
  }
}

void Attempts::ReportHealth(AttemptFailure failure) {
  const health::Target target = TargetAt(current_);
  if (SparesBreaker(failure)) {
    context_.health->Succeeded(target);
    return;
  }
  const auto bit = static_cast<uint8_t>(1U << current_);
  if ((blamed_ & bit) != 0) {
    return;
  }
  blamed_ |= bit;
  if (failure == AttemptFailure::kConnect || failure == AttemptFailure::kConnectTimeout) {
    context_.health->ConnectFailed(target.provider, context_.now);
  } else {
    context_.health->AnswerFailed(target, context_.now);
  }
}

uint32_t Attempts::CredentialBit() const {
  return 1U << ((latest_.credential - latest_.provider->credentials.data()) & 31);
}

bool Attempts::HasOtherCredential(AttemptFailure failure) const {
  if (by_account_ && failure == AttemptFailure::kWrongAccount) {
    return account_ + 1U < latest_.provider->credentials.size();
  }
  return latest_.credential != nullptr &&
         context_.health->HasCredential(*latest_.provider, tried_ | CredentialBit(), context_.now);
}

// route_.count: there is none.
uint32_t Attempts::NextTarget(AttemptFailure failure) const {
  uint32_t next = current_ + 1U;
  if (by_account_) {
    return failure == AttemptFailure::kWrongAccount ? next : route_.count;
  }
  const model::TargetRole role = failure == AttemptFailure::kContextWindow   ? model::TargetRole::kContextWindow
                                 : failure == AttemptFailure::kContentPolicy ? model::TargetRole::kContentPolicy
                                                                             : RoleAt(current_);
  for (; next < route_.count; ++next) {
    const model::Provider& other = ProviderAt(next);
    if (RoleAt(next) == role && context_.health->Breaker(TargetAt(next), context_.now) != health::BreakerState::kOpen &&
        (other.credentials.empty() || context_.health->HasCredential(other, 0, context_.now))) {
      break;
    }
  }
  return next;
}

bool Attempts::Retry(AttemptFailure failure, bool replayable) {
  const uint32_t next = NextTarget(failure);
  const RetryAction action = DecideRetry(
      failure,
      {.replayable = replayable,
       .resend_unanswered = latest_.provider->resilience.resend_unanswered ||
                            (failure == AttemptFailure::kFirstByteTimeout && has_own_timeout()),
       .since_write = context_.now - latest_.written,
       .attempts = count_,
       .max_retries = latest_.provider->resilience.max_retries,
       .time_left = context_.now < deadline_,
       .other_credential = HasOtherCredential(failure),
       .other_target = next < route_.count,
       .breaker_open = context_.health->Breaker(TargetAt(current_), context_.now) == health::BreakerState::kOpen,
       .pause = latest_.pause});
  if (action == RetryAction::kGiveUp) {
    return false;
  }
  // The budget protects a provider that fails from more load. These attempts go elsewhere.
  if (!LeadsElsewhere(failure) && !context_.health->TryRetry(context_.now)) {
    return false;
  }
  LogAttempt(failure);
  if (failure != AttemptFailure::kWrongAccount) {  // looking for the right account is no error
    const uint32_t shift = current_ * kFailureBits;
    failures_ = (failures_ & ~(kFailureMask << shift)) | static_cast<uint32_t>(failure) << shift;
  }
  if (action == RetryAction::kNextTarget) {
    current_ = static_cast<uint8_t>(next);
    account_ = 0;
    tried_ = 0;
  } else if (action == RetryAction::kNextCredential && by_account_ && failure == AttemptFailure::kWrongAccount) {
    ++account_;
  } else if (action == RetryAction::kNextCredential) {
    tried_ |= CredentialBit();
  }
  return true;
}

std::optional<Duration> Attempts::RetryDelay() {
  if (&ProviderAt(current_) != latest_.provider || latest_.failure == AttemptFailure::kRateLimited ||
      latest_.failure == AttemptFailure::kCredentialRejected ||
      RuleOf(latest_.failure).cause == FailureRule::kMismatch) {
    return std::nullopt;
  }
  const int64_t half = (int64_t{25'000} << std::min<int>(count_, 4)) / 2;
  const auto jitter = static_cast<int64_t>(context_.rng.Below(static_cast<uint64_t>(half)));
  return std::max(Duration::Micros(half + jitter), latest_.pause);
}

// A redirect is followed on the provider's own host, with the method and the body. The client never sees one: it would
// send its request, and its key for this gateway, to another server.
bool Attempts::FollowRedirect(const http::Head& head, bool replayable) {
  constexpr int kRedirectsMax = 3;
  std::string_view path = head.Value(http::HeaderId::kLocation).substr(0, 2048);
  const std::string origin = (latest_.provider->tls ? "https://" : "http://") + latest_.provider->authority;
  if (path.starts_with(origin)) {
    path.remove_prefix(origin.size());
  }
  if (path.size() > 1 && path[0] == '/' && path[1] != '/' && redirects_ < kRedirectsMax && replayable &&
      http::IsSafePath(http::PathOf(path))) {
    ++redirects_;
    latest_.location = std::make_unique<std::string>(path);
    return true;
  }
  latest_.connection = Connection::kNone;
  context_.health->Succeeded(TargetAt(current_));
  return false;
}

// The provider closed an idle connection just as it was taken. It processed nothing, and this is no sign of a fault.
bool Attempts::ReplaceStaleConnection(bool replayable) {
  if (!latest_.reused || stale_replaced_ || !replayable ||
      MayHaveRun(AttemptFailure::kReset, context_.now - latest_.written)) {
    return false;
  }
  stale_replaced_ = true;
  return true;
}

}  // namespace aurora::exchange
