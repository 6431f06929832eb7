// Begins attempts and reports their results. The texts are in dataplane/proxy/exchange/attempts/errors.cc.
#include "dataplane/proxy/exchange/attempts/attempts.h"

#include <algorithm>

#include "dataplane/proxy/exchange/attempts/fallback.h"
#include "dataplane/routing/capacity/pacer.h"
#include "dataplane/routing/detours/detours.h"
#include "shared/http/url.h"

namespace aurora::exchange {
namespace {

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

bool IsUnreachable(AttemptFailure failure) {
  return failure == AttemptFailure::kConnect || failure == AttemptFailure::kConnectTimeout;
}

// Such a failure says nothing about the provider, and must not keep the other nodes away from it.
bool IsFaultOfThisNode(const Context& context, const model::Provider& provider) {
  const detours::Path* const path = context.detours == nullptr ? nullptr : context.detours->FindLost(provider.name);
  return path != nullptr && path->HasConfirmedHop();
}

void ReportRejected(const model::Credential& credential, int status, health::Health& health, Instant now) {
  health.credentials().Rejected(credential.slot, status, now);
  if (status == 401 && credential.account != nullptr) {
    *credential.account->rejected = true;
  }
}

void ReportAnswered(const model::Credential& credential, int status, health::Health& health, Instant now) {
  health.credentials().Answered(credential.slot, status, now);
  if (status < 300) {
    health.causes().Accepted(credential);
  }
}

std::optional<health::Cause> HealthCauseOf(AttemptFailure failure, int status) {
  switch (failure) {
    case AttemptFailure::kConnect:
    case AttemptFailure::kConnectTimeout:
      return health::Cause::kConnectError;
    case AttemptFailure::kReset:
      return health::Cause::kConnectionLost;
    case AttemptFailure::kFirstByteTimeout:
      return health::Cause::kTimeout;
    case AttemptFailure::kRateLimited:
      return health::Cause::kRateLimited;
    case AttemptFailure::kServerError:
      return health::Cause::kServerError;
    case AttemptFailure::kBadResponse:
      return health::Cause::kInvalidResponse;
    case AttemptFailure::kCredentialRejected:
      // A 429 rejects a credential only if its body reports an exhausted balance or spending cap.
      return status == 402 || status == 429 ? health::Cause::kNoCredit : health::Cause::kCredentialRejected;
    case AttemptFailure::kModelFailed:
      return health::Cause::kModelFailed;
    case AttemptFailure::kNone:
      return status == 403 ? std::optional(health::Cause::kForbidden) : std::nullopt;
    default:  // The request did not suit the target, which says nothing about its health.
      return std::nullopt;
  }
}

[[gnu::cold]] void RememberCause(const Attempts& attempts, AttemptFailure failure, std::string_view message,
                                 const Context& context) {
  const int status = attempts.latest().status;
  const std::optional<health::Cause> cause = HealthCauseOf(failure, status);
  if (!cause.has_value() || attempts.provider() == nullptr) {
    return;
  }
  context.health->causes().Failed(*attempts.provider(), attempts.credential(),
                                  {.cause = *cause,
                                   .status = status,
                                   .at = context.now,
                                   .model = attempts.model() == nullptr ? "" : attempts.model()->id,
                                   .detail = std::string(message)});
}

void ReportToServer(pool::Lease& lease, bool has_content, Instant now) {
  if (has_content) {
    lease.OnFirstToken(now);
  } else {
    lease.OnError();
  }
}

// A gateway in front of a provider says so if the request may be running there.
bool MayRunBehindGateway(const Attempts::Latest& attempt) {
  return attempt.last_here && (attempt.status == 502 || attempt.status == 504);
}

}  // namespace

void Attempts::StartAt(Choice choice, bool stream) {
  targets_.Take(choice.target);
  if (log_ != nullptr) {
    log_->ended = context_.now;  // a wait is no part of an attempt
  }
  (void)context_.health->TryTarget(health_target(), context_.now);
  Begin(choice, stream);
}

void Attempts::Begin(Choice choice, bool stream) {
  *latest_ = {};
  latest_->provider = &targets_.ProviderAt(choice.target);
  latest_->target_id = targets_.IdAt(choice.target);
  latest_->choice = choice;
  latest_->begun = context_.now;
  latest_->connection = Connection::kPending;
  stream_ = stream;
  if (++count_ == 1) {
    first_start_ = context_.now;
    deadline_ = context_.now + latest_->provider->timeouts.total;
  }
  if (context_.capacity != nullptr) {
    context_.capacity->outliers().Sending(latest_->target_id, route().requester, context_.now);
  }
  if (route().by_latency) {
    context_.health->latencies().Asked(targets_.LatencySlotAt(choice.target), stream, context_.now);
  }
}

void Attempts::ChooseServer(pool::Pool::Request request, const pool::Lease* silent) {
  if (const pool::Pool* const pool = server_pool()) {
    pool::Servers tried = log_ == nullptr ? pool::Servers() : log_->servers;
    if (silent != nullptr) {
      tried.push_back(silent->server());
    }
    request.tried = tried;
    request.concurrency = latest_->provider->address_concurrency;
    latest_->server = pool->Choose(request, context_.now, context_.rng);
  }
}

bool Attempts::HasOtherServer() const {
  const pool::Pool* const pool = server_pool();
  if (pool == nullptr || latest_->server == nullptr) {
    return false;
  }
  pool::Servers tried = log_ == nullptr ? pool::Servers() : log_->servers;
  tried.push_back(latest_->server->server());
  return pool->Working(tried) > 0;
}

void Attempts::Select(Latest& latest) {
  latest_ = &latest;
  targets_.Take(latest_->choice.target);
}

void Attempts::Withdraw() {
  if (latest_->server != nullptr) {
    latest_->server->OnAbandoned(context_.now);
  }
  context_.health->Unknown(health_target());
  latest_->connection = Connection::kNone;
}

void Attempts::Cancel() {
  Withdraw();
  --count_;
}

void Attempts::DisableFallback() {
  targets_.LeaveOtherOrders();
  if (log_ != nullptr) {
    std::erase_if(log_->suspended, [this](const Suspended& one) { return !targets_.HasCurrentOrder(one.target); });
  }
}

void Attempts::Drop(Outbox& out) {
  if (latest_->connection == Connection::kNone) {
    return;
  }
  if (latest_->connection == Connection::kPending) {
    context_.health->Unknown(health_target());
    if (latest_->server != nullptr) {
      latest_->server->OnAbandoned(context_.now);
    }
  }
  latest_->connection = Connection::kNone;
  if (out.dial != nullptr) {
    out.dial = nullptr;  // the driver has not acted on it yet
  } else {
    out.close_upstream = true;
  }
}

bool Attempts::OnResponse(const http::Head& head, llm::FailureClass in_body, bool replayable,
                          bool maybe_other_account) {
  health::Health& health = *context_.health;
  latest_->connection = Connection::kResponding;
  latest_->status = static_cast<uint16_t>(head.status);
  latest_->failure = in_body == llm::FailureClass::kNone ? FailureOfStatus(head.status, routed_) : FailureOf(in_body);
  if (credential() != nullptr) {
    if (latest_->failure == AttemptFailure::kCredentialRejected) [[unlikely]] {
      ReportRejected(*credential(), head.status, health, context_.now);
    } else if ((head.status >= 400 || health.credentials().troubled()) && in_body != llm::FailureClass::kOversized) {
      ReportAnswered(*credential(), head.status, health, context_.now);
    }
    if (latest_->failure == AttemptFailure::kNone && latest_->choice.in_cooldown) {
      health.WakeCredential(credential()->slot, latest_->target_id);
    }
  }
  const bool has_succeeded = head.status / 100 == 2 && latest_->failure == AttemptFailure::kNone;
  if (latest_->server != nullptr) [[unlikely]] {
    ReportToServer(*latest_->server, has_succeeded, context_.now);
  }
  if (has_succeeded) [[likely]] {
    health.Responding(health_target());
  } else {
    RememberCause(*this, latest_->failure, "", context_);
    ReportHealth(latest_->failure);
  }
  if (head.status < 400 && latest_->failure == AttemptFailure::kNone) {
    health.latencies().Answered(targets_.LatencySlotAt(targets_.current()), stream_, context_.now - latest_->written);
    return false;
  }
  // A credential may lack only this permission, so it gets no cooldown.
  if (head.status == 403 && latest_->failure == AttemptFailure::kNone && routed_ && !targets_.by_account() &&
      targets_.HasOtherCredential(context_, AttemptFailure::kWrongAccount, latest_->choice.credential)) {
    latest_->failure = AttemptFailure::kWrongAccount;
    return Retry(latest_->failure, replayable) || Fallback(*this).Leave(replayable);
  }
  const bool may_be_elsewhere = in_body == llm::FailureClass::kNone || in_body == llm::FailureClass::kUnknownModel;
  return (maybe_other_account && may_be_elsewhere && Retry(AttemptFailure::kWrongAccount, replayable)) ||
         Retry(latest_->failure == AttemptFailure::kNone ? AttemptFailure::kServerError : latest_->failure,
               ResponseAllowsRetry(head, latest_->failure) && replayable) ||
         Fallback(*this).Leave(replayable && !MayRunBehindGateway(*latest_));
}

// Also passes on the pause that the response asks for: to the credential's model after 429, to the model after 503 and
// 529.
bool Attempts::ResponseAllowsRetry(const http::Head& head, AttemptFailure failure) {
  if (failure == AttemptFailure::kRateLimited && credential() != nullptr && !latest_->paced) {
    const Duration usual = latest_->provider->resilience.cooldown;
    latest_->pause_ms = static_cast<uint32_t>(PauseOf(head, context_.unix_us, Duration()).millis());
    const Duration cooldown = std::min(PauseOf(head, context_.unix_us, usual), std::max(usual, kUnprobedMax));
    context_.health->CoolModel(credential()->slot, latest_->target_id, context_.now, context_.now + cooldown);
  } else if (failure == AttemptFailure::kCredentialRejected && credential() != nullptr &&
             (latest_->provider->credentials.size() > 1 || route().count > 1)) {
    context_.health->CoolCredential(credential()->slot, context_.now + latest_->provider->resilience.cooldown);
  } else if (head.status == 503 || head.status == 529) {
    const Duration pause = PauseOf(head, context_.unix_us, Duration());
    latest_->pause_ms = static_cast<uint32_t>(pause.millis());
    if (pause > Duration() && !context_.health->FailedOnce(health_target())) {
      context_.health->Rest(health_target(), context_.now + std::min(pause, capacity::Throttle::kShortPause));
    }
  }
  const std::string_view should = head.Value("x-should-retry");
  if (LeadsElsewhere(failure)) {
    return true;  // the header is about the same request again, and the next attempt goes elsewhere
  }
  latest_->last_here = should == "false";
  return failure == AttemptFailure::kNone ? should == "true" : !MayRunBehindGateway(*latest_);
}

bool Attempts::OnFailure(AttemptFailure failure, bool replayable, std::string_view message) {
  latest_->connection = Connection::kNone;
  latest_->failure = failure;
  if (latest_->server != nullptr) {
    latest_->server->OnError();  // After a timeout, Drop has already recorded the wait.
  }
  RememberCause(*this, failure, message, context_);
  ReportHealth(failure);
  return failure != AttemptFailure::kNone && (Retry(failure, replayable) || Fallback(*this).Leave(replayable));
}

const detours::Path* Attempts::PathAround(AttemptFailure failure) const {
  // One server of a pool is more likely to be down than this node is to be cut off.
  if (!IsUnreachable(failure) || (count_ == 1 && HasOtherServer())) {
    return nullptr;
  }
  return context_.detours->Find(latest_->provider->name);
}

void Attempts::OnEnded(AttemptFailure failure, bool complete) {
  if (!SparesBreaker(failure)) [[unlikely]] {
    RememberCause(*this, failure, "", context_);
    ReportHealth(failure);
    if (latest_->failure == AttemptFailure::kNone) {
      ReportOutlier(health::Failure::kLostTurn, failure);
    }
  } else if (latest_->failure == AttemptFailure::kNone) {  // else its body has begun with an error
    context_.health->Completed(health_target());
    if (latest_->server != nullptr) [[unlikely]] {
      latest_->server->server()->Succeeded();
      latest_->server->OnComplete();
    }
    if (complete && context_.capacity != nullptr) {
      context_.capacity->outliers().Succeeded(latest_->target_id, latest_->begun);
    }
  }
}

void Attempts::ReportHealth(AttemptFailure failure) {
  const health::Target target = health_target();
  if (SparesBreaker(failure)) {
    context_.health->Succeeded(target);
    return;
  }
  const bool unreachable = IsUnreachable(failure);
  if (!unreachable && IsFaultOfThisNode(context_, target.provider)) {
    return;
  }
  if (latest_->server != nullptr) {
    latest_->server->server()->Failed(unreachable, context_.now);
  }
  if ((blamed_ & target_bit()) != 0 || HasOtherServer()) {
    return;
  }
  blamed_ |= target_bit();
  ReportOutlier(health::Failure::kAttempt, failure);
  if (unreachable) {
    context_.health->ConnectFailed(target.provider, context_.now);
  } else {
    context_.health->AnswerFailed(target, context_.now);
  }
}

void Attempts::ReportOutlier(health::Failure kind, AttemptFailure failure) {
  if (context_.capacity == nullptr || !routed_ || !health::Outliers::Judges(*latest_->provider) ||
      SparesBreaker(failure) || (kind == health::Failure::kLostTurn && !route().requester.cached)) {
    return;
  }
  if (IsFaultOfThisNode(context_, *latest_->provider)) {
    return;
  }
  const uint64_t caller = IsUnreachable(failure) ? 0 : route().requester.caller;
  context_.capacity->With(
      [&](capacity::Pacer& pacer, Instant now) { pacer.OnFailure(latest_->target_id, now, kind, caller); });
}

// The servers of a pool send no bill, and each has its own cache.
bool Attempts::MayStay() const {
  return route().requester.cached && !moved_ && !latest_->provider->pool && targets_.patience() > Duration() &&
         stays_ < std::min(kSdkRetries, latest_->provider->resilience.max_retries) &&
         Duration::Millis(latest_->pause_ms) * (stays_ + 1) <= targets_.patience();
}

bool Attempts::Retry(AttemptFailure failure, bool replayable) {
  uint32_t next = targets_.Next(context_, failure);
  const health::Standing standing = targets_.StandingAt(context_, targets_.current());
  if (next == route().count && context_.capacity != nullptr && !SparesBreaker(failure) &&
      (count_ > 1 || standing != health::Standing::kGood || !RuleOf(failure).same_target)) {
    next = targets_.NextToWaitFor(context_);
  }
  const RetryAction action = Decide(failure, replayable, next);
  if (action == RetryAction::kGiveUp || action == RetryAction::kNextTarget) {
    ReportOutlier(health::Failure::kLostTurn, latest_->failure);
  }
  if (action != RetryAction::kGiveUp) {
    Follow(action, failure, next);
  }
  return action != RetryAction::kGiveUp;
}

RetryState Attempts::StateAfter(AttemptFailure failure, bool replayable, uint32_t next) const {
  const bool own_timeout = timeouts().has_own() || context_.now >= timeouts().first_token_deadline();
  RetryState state{.replayable = replayable,
                   .resend_unanswered = latest_->provider->resilience.resend_unanswered || latest_->opened ||
                                        (failure == AttemptFailure::kFirstByteTimeout && own_timeout),
                   .since_write = context_.now - latest_->written,
                   .attempts = Fallback::Charged(*this) - stays_,
                   .max_retries = latest_->provider->resilience.max_retries,
                   .time_left = context_.now < deadline_,
                   .other_credential = targets_.HasOtherCredential(context_, failure, latest_->choice.credential),
                   .other_target = next < route().count,
                   .breaker_open = targets_.StandingAt(context_, targets_.current()) == health::Standing::kDown,
                   .pause = Duration::Millis(latest_->pause_ms),
                   .other_server = HasOtherServer(),
                   .may_queue = latest_->may_queue,
                   .may_stay = MayStay(),
                   .outlasts = latest_->pause_ms == 0,
                   .may_repeat = !latest_->last_here};
  state.doubts_account = failure == AttemptFailure::kServerError && route().requester.cached && !moved_ &&
                         !state.breaker_open && !latest_->provider->pool && targets_.patience() > Duration();
  return state;
}

RetryAction Attempts::Decide(AttemptFailure failure, bool replayable, uint32_t next) {
  RetryState state = StateAfter(failure, replayable, next);
  RetryAction action = DecideRetry(failure, state);
  if (action == RetryAction::kStay && !context_.health->TryRetry(context_.now)) {
    state.may_stay = false;
    action = DecideRetry(failure, state);
  }
  // The budget protects a target that is failing from more load. It does not apply to any other.
  const bool adds_load =
      action == RetryAction::kSameTarget || (action == RetryAction::kNextTarget && !LeadsElsewhere(failure) &&
                                             targets_.StandingAt(context_, next) >= health::Standing::kEjected);
  return adds_load && !context_.health->TryRetry(context_.now) ? RetryAction::kGiveUp : action;
}

void Attempts::NoteFailure(AttemptFailure failure) {
  LogAttempt(failure);
  if (failure != AttemptFailure::kWrongAccount) {  // looking for the right account is no error
    const uint32_t shift = targets_.current() * kFailureBits;
    failures_ = (failures_ & ~(kFailureMask << shift)) | static_cast<uint32_t>(failure) << shift;
  }
}

void Attempts::Follow(RetryAction action, AttemptFailure failure, uint32_t next) {
  NoteFailure(failure);
  if (action == RetryAction::kNextTarget) {
    Fallback(*this).Suspend(failure);
    targets_.MoveTo(next);
  } else if (action == RetryAction::kNextCredential) {
    targets_.LeaveCredential(failure, latest_->choice.credential);
    if (failure == AttemptFailure::kServerError && next < route().count) {
      ++stays_;  // in an outage the fallback needs its attempts
    }
  } else if (action == RetryAction::kNextServer) {
    log_->servers.push_back(latest_->server->server());
  } else if (action == RetryAction::kQueue) {
    targets_.Requeue();
  } else if (action == RetryAction::kStay) {
    ++stays_;
  }
  latest_->repeated =
      action == RetryAction::kStay || action == RetryAction::kSameTarget || action == RetryAction::kQueue;
  moved_ = moved_ || !latest_->repeated;
  if (latest_->repeated && failure == AttemptFailure::kRateLimited) {
    latest_->requeued = true;
    ++requeues_;
  }
}

std::optional<Duration> Attempts::RetryDelay() {
  if (latest_->resumes) {
    return Fallback(*this).Delay();
  }
  const Duration pause = Duration::Millis(latest_->pause_ms);
  if (latest_->requeued) {
    const Duration backoff = std::min(kSdkRetryTime / 3 * requeues_, capacity::Throttle::kShortPause);
    return pause == Duration() ? backoff : latest_->stray ? pause : capacity::Throttle::kReviewTime;
  }
  if (&targets_.ProviderAt(targets_.current()) != latest_->provider ||
      latest_->failure == AttemptFailure::kRateLimited || latest_->failure == AttemptFailure::kCredentialRejected ||
      RuleOf(latest_->failure).cause == FailureRule::kMismatch) {
    return std::nullopt;
  }
  const int64_t half = (int64_t{25'000} << std::min<int>(count_, 4)) / 2;
  const auto jitter = static_cast<int64_t>(context_.rng.Below(static_cast<uint64_t>(half)));
  // The first retry is quick. The last one that a client's SDK would make is as late as that.
  const bool outlasts =
      latest_->repeated && Fallback::Charged(*this) == kSdkRetries && (stays_ > 0 || latest_->status >= 500);
  const Duration rest = outlasts ? log_->first_failure + kSdkRetryTime - context_.now : Duration();
  return std::max({Duration::Micros(half + jitter), latest_->repeated ? pause : Duration(), rest});
}

// A redirect is followed on the provider's own host, with the method and the body. The client never sees one: it would
// send its request, and its key for this gateway, to another server.
bool Attempts::FollowRedirect(const http::Head& head, bool replayable) {
  constexpr int kRedirectsMax = 3;
  std::string_view path = head.Value(http::HeaderId::kLocation).substr(0, 2048);
  const std::string origin = (latest_->provider->tls ? "https://" : "http://") + latest_->provider->authority;
  if (path.starts_with(origin)) {
    path.remove_prefix(origin.size());
  }
  if (path.size() > 1 && path[0] == '/' && path[1] != '/' && redirects_ < kRedirectsMax && replayable &&
      http::IsSafePath(http::PathOf(path))) {
    ++redirects_;
    latest_->location = std::make_unique<std::string>(path);
    return true;
  }
  latest_->connection = Connection::kNone;
  context_.health->Succeeded(health_target());
  return false;
}

// The provider closed an idle connection just as it was taken. It processed nothing, and this is no sign of a fault.
bool Attempts::ReplaceStaleConnection(bool replayable) {
  if (!latest_->reused || stale_replaced_ || !replayable ||
      MayHaveRun(AttemptFailure::kReset, context_.now - latest_->written)) {
    return false;
  }
  stale_replaced_ = true;
  return true;
}

}  // namespace aurora::exchange
