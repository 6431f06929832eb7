// Dials a provider, and decides what follows a failed attempt: the next credential, the next candidate, the same
// provider again, or an error answer.
#include <algorithm>
#include <array>

#include "dataplane/proxy/exchange/state.h"

namespace aurora::exchange {
namespace {

// A connection that closes earlier than this after the request was written has not let the provider begin to work.
constexpr Duration kWorkMayStart = Duration::Millis(500);
// The longest pause that a provider may ask for and still be tried again while the caller waits.
constexpr Duration kPauseMax = Duration::Seconds(2);

// Of AttemptState::failures.
constexpr uint32_t kFailureBits = 4;
constexpr uint32_t kFailureMask = (1U << kFailureBits) - 1;
static_assert(routing::kCandidatesMax * kFailureBits <= 32);
// In the order of AttemptFailure.
constexpr std::array<std::string_view, 8> kFailureWords = {
    "", "unreachable", "connection lost", "no connection in time", "no answer in time", "rate limited", "server error",
    "bad answer"};
static_assert(static_cast<size_t>(AttemptFailure::kBadResponse) + 1 == kFailureWords.size());

}  // namespace

const model::Provider& Exchange::State::ProviderOf(uint32_t candidate) const {
  return catalog().providers[candidate];
}

health::Target Exchange::State::TargetOf(uint32_t candidate) const {
  return routing::TargetOf(catalog(), attempt.route.candidates[candidate]);
}

// Points `attempt` at the first target that may be tried and has a credential that is ready. If there is none, it takes
// the credential whose cooldown ends first, and if every circuit breaker is open, the first target: the provider's own
// answer helps a caller more than ours.
void Exchange::State::PickTarget() {
  const uint32_t first = attempt.current;
  for (; attempt.current < attempt.route.count; ++attempt.current, attempt.tried = 0) {
    const model::Provider& provider = ProviderOf(attempt.route.candidates[attempt.current].provider);
    const size_t credentials = provider.credentials.size();
    const int index = credentials == 0 ? -1
                                       : ctx.health->ChooseCredential(provider, attempt.tried, ctx.now,
                                                                      credentials == 1 ? 0 : Conversation());
    if ((index >= 0 || provider.credentials.empty()) && ctx.health->TryTarget(TargetOf(attempt.current), ctx.now)) {
      attempt.credential_index = static_cast<int8_t>(index);
      attempt.resting = false;
      return;
    }
  }
  Instant soonest = Instant::Never();
  bool open = true;  // the breaker of the target that was chosen so far
  attempt.current = first;
  attempt.credential_index = -1;
  for (uint32_t i = first; i < attempt.route.count; ++i) {
    Instant ready;
    const int index = ctx.health->SoonestCredential(ProviderOf(attempt.route.candidates[i].provider), ctx.now, ready);
    const bool blocked = ctx.health->Breaker(TargetOf(i), ctx.now) == health::BreakerState::kOpen;
    // A closed breaker comes first, then the shortest rest.
    const bool better = open == blocked ? ready < soonest : open;
    if (index >= 0 && better) {
      open = blocked;
      soonest = ready;
      attempt.current = i;
      attempt.credential_index = static_cast<int8_t>(index);
    }
  }
  attempt.resting = soonest != Instant::Never() && soonest > ctx.now;
  (void)ctx.health->TryTarget(TargetOf(attempt.current), ctx.now);  // its result counts whatever the breaker says
}

// The provider and its credential are chosen.
void Exchange::State::BeginAttempt(Outbox& out) {
  if (request.endpoint->handling == heads::Handling::kRelay && !Translate(out)) {
    return;
  }
  if (trace != nullptr) [[unlikely]] {
    TraceAttempt();
  }
  if (attempt.translation != nullptr && !attempt.translation->more().empty()) [[unlikely]] {
    SendTexts(out);
    return;
  }
  phase = Phase::kDial;
  deadline = ctx.now + attempt.provider->timeouts.connect;
  out.dial = attempt.provider;
}

// The files that the provider needs were fetched.
void Exchange::State::ContinueAttempt(Outbox& out) { BeginAttempt(out); }

void Exchange::State::StartAttempt(Outbox& out) {
  if (request.snapshot->counts && !TakeLimits(out)) [[unlikely]] {
    return;
  }
  if (cached != nullptr && cached->found() != nullptr) [[unlikely]] {
    AnswerFromCache(out);
    return;
  }
  if (request.endpoint->handling == heads::Handling::kAccount) {
    PickAccount();
  } else {
    PickTarget();
  }
  const routing::Candidate& candidate = attempt.route.candidates[attempt.current];
  const model::Provider& provider = ProviderOf(candidate.provider);
  attempt.location.reset();
  attempt.provider = &provider;
  attempt.credential =
      attempt.credential_index < 0 ? nullptr : &provider.credentials[static_cast<size_t>(attempt.credential_index)];
  attempt.active = true;
  attempt.interim = false;
  ++attempt.count;
  if (attempt.count == 1) {
    attempt.dialled = ctx.now;
    total = ctx.now + provider.timeouts.total;
    if (request.stream && !request.old_client && TakesComments()) {
      answer.keepalive_at = ctx.now + ctx.options.keepalive_comment;
    }
  }
  record.provider = provider.name;
  record.provider_slot = provider.slot;
  if (candidate.model != routing::kNoModel) {
    record.model = catalog().models[candidate.model].id;
    record.model_slot = catalog().models[candidate.model].slot;
  } else if (request.endpoint->handling == heads::Handling::kRelay) {
    record.model = routing::ModelName(catalog(), candidate, request.asked());
  }
  if (attempt.route.by_latency) {
    ctx.health->latencies().Asked(TargetOf(attempt.current).model, request.stream, ctx.now);
  }
  BeginAttempt(out);
}

// Reports the result of an attempt to the circuit breakers. A client's call counts once for each target, however often
// it was tried there.
void Exchange::State::ReportHealth(AttemptFailure failure) {
  if (attempt.provider == nullptr) {
    return;
  }
  const health::Target target = TargetOf(attempt.current);
  const auto bit = static_cast<uint8_t>(1u << attempt.current);
  switch (failure) {
    case AttemptFailure::kNone:
    case AttemptFailure::kRateLimited:  // the provider answers, so it is healthy; only the credential needs a cooldown
      ctx.health->Succeeded(target);
      return;
    case AttemptFailure::kConnect:
    case AttemptFailure::kConnectTimeout:
      if ((attempt.blamed & bit) == 0) {
        ctx.health->ConnectFailed(target.provider, ctx.now);
      }
      break;
    default:
      if ((attempt.blamed & bit) == 0) {
        ctx.health->AnswerFailed(target, ctx.now);
      }
      break;
  }
  attempt.blamed |= bit;
}

// Whether the provider may have begun to work on the request, so that sending it again could be paid twice.
bool Exchange::State::OutcomeUnknown(AttemptFailure failure) const {
  switch (failure) {
    case AttemptFailure::kFirstByteTimeout:
    case AttemptFailure::kBadResponse:
      return true;
    case AttemptFailure::kReset:
      return ctx.now - attempt.written > kWorkMayStart;
    default:
      return false;
  }
}

// Moves `attempt` to the next target. False: there is none.
bool Exchange::State::PickNextTarget(AttemptFailure failure) {
  const model::Provider& provider = *attempt.provider;
  if (failure == AttemptFailure::kRateLimited && attempt.credential_index >= 0) {
    attempt.tried |= 1u << (attempt.credential_index & 31);
    if (ctx.health->ChooseCredential(provider, attempt.tried, ctx.now) >= 0) {
      return true;
    }
  }
  const bool elsewhere = request.endpoint->handling != heads::Handling::kAccount;
  for (uint32_t next = attempt.current + 1; elsewhere && next < attempt.route.count; ++next) {
    const model::Provider& other = ProviderOf(attempt.route.candidates[next].provider);
    if (ctx.health->Breaker(TargetOf(next), ctx.now) != health::BreakerState::kOpen &&
        (other.credentials.empty() || ctx.health->ChooseCredential(other, 0, ctx.now) >= 0)) {
      attempt.current = next;
      attempt.tried = 0;
      return true;
    }
  }
  // The same provider is tried again only if a second attempt can have another result while the caller waits.
  return failure != AttemptFailure::kRateLimited && failure != AttemptFailure::kFirstByteTimeout &&
         failure != AttemptFailure::kConnectTimeout &&
         (attempt.pause > Duration()
              ? attempt.pause <= kPauseMax
              : ctx.health->Breaker(TargetOf(attempt.current), ctx.now) != health::BreakerState::kOpen);
}

// Whether this failure is followed by another attempt. If so, `attempt` points at its target.
bool Exchange::State::MayRetry(AttemptFailure failure) {
  if ((answer.writer.begun() && !answer.early) || !request.keep.holds_memory() || attempt.provider == nullptr ||
      (OutcomeUnknown(failure) && !attempt.provider->resilience.resend_unanswered)) {
    return false;
  }
  const int allowed = 1 + std::max(attempt.provider->resilience.max_retries, 0);
  if (attempt.count >= allowed || attempt.count >= 100 || ctx.now >= total) {
    return false;
  }
  const uint32_t current = attempt.current;
  const uint32_t tried = attempt.tried;
  if (!PickNextTarget(failure) || !ctx.health->TryRetry(ctx.now)) {
    attempt.current = current;
    attempt.tried = tried;
    return false;
  }
  const uint32_t shift = current * kFailureBits;
  attempt.failures = (attempt.failures & ~(kFailureMask << shift)) | static_cast<uint32_t>(failure) << shift;
  return true;
}

// A row of the request log names the last target. Its error also names those that failed before, because nothing else
// in the log would show that a fallback was needed.
void Exchange::State::NoteEarlierFailures() {
  std::string earlier;
  for (uint32_t i = 0; i < attempt.route.count; ++i) {
    const uint32_t failure = attempt.failures >> (i * kFailureBits) & kFailureMask;
    if (failure == 0 || (i == attempt.current && !record.error.view().empty())) {
      continue;
    }
    const routing::Candidate& candidate = attempt.route.candidates[i];
    earlier += earlier.empty() ? "Failed before: " : ", ";
    earlier += ProviderOf(candidate.provider).name;
    earlier += candidate.model == routing::kNoModel ? "" : "/" + catalog().models[candidate.model].id;
    earlier += Join({" (", kFailureWords[failure], ")"});
  }
  if (!earlier.empty()) {
    record.error = Join({record.error.view(), record.error.view().empty() ? "" : " ", earlier});
  }
}

Duration Exchange::State::Backoff() {
  const int64_t ceiling = int64_t{25'000} << std::min<int>(attempt.count, 4);
  return Duration::Micros(ceiling / 2 + static_cast<int64_t>(ctx.rng.Below(static_cast<uint64_t>(ceiling / 2))));
}

// Another target is tried at once, the same one after a short random wait.
void Exchange::State::ScheduleRetry(Outbox& out) {
  const model::Provider& next = ProviderOf(attempt.route.candidates[attempt.current].provider);
  if (&next != attempt.provider || attempt.last == AttemptFailure::kRateLimited) {
    StartAttempt(out);
    return;
  }
  phase = Phase::kBackoff;
  deadline = ctx.now + std::max(Backoff(), attempt.pause);
}

// An attempt ended without a response that can be relayed. The driver has already closed its connection, or `out` tells
// it to.
void Exchange::State::AttemptFailed(AttemptFailure failure, std::string_view detail, Outbox& out) {
  attempt.active = false;
  attempt.last = failure;
  if (trace != nullptr) [[unlikely]] {
    TraceAttemptEnd(failure);
  }
  ReportHealth(failure);
  if (MayRetry(failure)) {
    ScheduleRetry(out);
    return;
  }
  AnswerFailure(failure, detail, out);
}

void Exchange::State::AnswerFailure(AttemptFailure failure, std::string_view detail, Outbox& out) {
  const std::string_view name = attempt.provider == nullptr ? std::string_view("?") : attempt.provider->name;
  const std::string_view colon = detail.empty() ? "" : ": ";
  // The client's SDK would repeat what was repeated here already, or what may have to be paid twice.
  if (attempt.count > 1 || (attempt.provider != nullptr && OutcomeUnknown(failure) &&
                            !attempt.provider->resilience.resend_unanswered)) {
    answer.writer.ForbidRetry();
  }
  switch (failure) {
    case AttemptFailure::kConnectTimeout:
      Fail({504, "provider_timeout", Join({"Provider '", name, "' did not accept a connection in time."}), ""},
           model::Outcome::kTimeout, out);
      return;
    case AttemptFailure::kFirstByteTimeout:
      Fail({504, "provider_timeout", Join({"Provider '", name, "' did not answer in time."}), ""},
           model::Outcome::kTimeout, out);
      return;
    case AttemptFailure::kConnect:
      Fail({502, "provider_unreachable", Join({"Provider '", name, "' cannot be reached", colon, detail, "."}), ""},
           model::Outcome::kConnectError, out);
      return;
    default:
      Fail({502, "provider_error", Join({"Provider '", name, "' broke off its answer", colon, detail, "."}), ""},
           model::Outcome::kServerError, out);
      return;
  }
}

}  // namespace aurora::exchange
