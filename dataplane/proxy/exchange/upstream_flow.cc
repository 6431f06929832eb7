// From an attempt to the provider's response, and from a failure to the next attempt.
#include <algorithm>
#include <utility>

#include "dataplane/proxy/exchange/attempts/text_calls.h"
#include "dataplane/proxy/exchange/coordinator.h"
#include "dataplane/proxy/exchange/gate.h"
#include "dataplane/translate/file_fetch/fetch.h"

namespace aurora::exchange {
namespace {

bool IsRedirect(int status) {
  return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

}  // namespace

Destination Exchange::Coordinator::destination() const {
  return {*attempts_.provider(), attempts_.credential(),
          routing::UpstreamName(admission_.catalog(), attempts_.target(), request_.model()), attempts_.location(),
          attempts_.defaults()};
}

void Exchange::Coordinator::StartAttempt(Outbox& out) {
  if (admission_.has_limits() && !settlement_.reservation().granted() && !Reserve(out)) [[unlikely]] {
    return;
  }
  if (cache_.hit()) [[unlikely]] {
    RecordTarget();
    record().model_slot = model::kNoSlot;  // the metrics of a model count what its provider served
    record().status = 200;
    cache_.Respond(client_, out);
    Finish(model::Outcome::kSuccess, out);
    return;
  }
  attempts_.Start(request_.stream(), request_.conversation());
  if (workflows_ != nullptr && SwitchWorkflow(out)) [[unlikely]] {
    return;
  }
  RecordTarget();
  if (attempts_.count() == 1 && request_.stream() && !client_.old_client() && request_.takes_comments()) {
    client_.EnableKeepAlive(true);
  }
  ContinueAttempt(out);
}

void Exchange::Coordinator::RecordTarget() {
  const model::Catalog& catalog = admission_.catalog();
  const model::Provider& provider = catalog.providers[attempts_.target().provider];
  record().provider = provider.name;
  record().provider_slot = provider.slot;
  if (const model::Model* const listed = attempts_.model(); listed != nullptr) {
    record().model = listed->id;
    record().model_slot = listed->slot;
  } else if (request_.by_model()) {
    record().model = routing::ModelName(catalog, attempts_.target(), request_.model());
  }
}

// Also after the files that the provider needs were fetched.
void Exchange::Coordinator::ContinueAttempt(Outbox& out) {
  if (request_.by_model()) {
    filters_.SetTranslation(nullptr);
    const model::Provider& provider = *attempts_.provider();
    const bool may_change = without_responses_ != 0 || attempts_.auto_cache() ||
                            context_.health->LacksResponses(provider.slot, context_.now);
    if ((may_change || MayNeedTranslation(request_, provider, attempts_.model())) && !Translate(out)) {
      return;
    }
  }
  SendAttempt(out);
}

void Exchange::Coordinator::SendAttempt(Outbox& out) {
  translation::Translation* const translation = filters_.translation();
  if (translation != nullptr && !OnTranslated(*translation, out)) {
    return;
  }
  if (tracer_.active()) [[unlikely]] {
    const Destination to = destination();
    tracer_.BeginAttempt(to.provider, to.credential, to.model, request_.age(), context_.rng);
  }
  if (translation == nullptr || translation->more().empty()) [[likely]] {
    Dial(out);
  } else if (PassGate(out)) {
    filters_.BeginAttempt();
    calls_ = std::make_unique<TextCalls>(*attempts_.provider(), *translation,
                                         [this](std::string_view body) { return upstream().WithBody(body); });
    attempts_.Written();
    Await(Phase::kCalls, attempts_.first_byte_timeout());
    out.calls = calls_.get();
  }
}

// False: the translation is not sent. It needs files first, the provider cannot serve it, or no provider is needed.
bool Exchange::Coordinator::OnTranslated(translation::Translation& translation, Outbox& out) {
  if (!FitMemory(2 * translation.request_bytes(), out)) {  // it is copied into the socket's write queue
    return false;
  }
  if (translation.waits()) {
    const uint64_t most = context_.options.body_bytes_max;
    const files::Rules rules{.bytes_max = most - std::min<uint64_t>(most, request_.body().size()),
                             .public_only = context_.options.public_files_only};
    calls_ = std::make_unique<files::Fetch>(request_.files(), rules);
    Await(Phase::kFetch, files::kTimeMax);
    out.calls = calls_.get();
    return false;
  }
  if (const dialect::Failure* const failure = translation.refusal(); failure != nullptr) {
    if (attempts_.SkipTarget()) {
      StartAttempt(out);
    } else {
      Reject({dialect::ToApiError(*failure)}, out);
    }
    return false;
  }
  const std::string_view estimate = translation.Estimate();
  if (!estimate.empty()) {
    attempts_.Cancel();
    Respond(200, context_.arena->Copy(estimate), TranslationHeaders(translation, *context_.arena), out);
  }
  return estimate.empty();
}

void Exchange::Coordinator::OnCallsDone(Outbox& out) {
  const std::unique_ptr<steps::Calls> done = std::move(calls_);
  if (phase_ == Phase::kFetch) {
    static_cast<files::Fetch&>(*done).GiveUp();
    ContinueAttempt(out);
  } else if (phase_ == Phase::kCalls) {
    const TextCalls::Joined joined = static_cast<TextCalls&>(*done).Join();
    if (joined.failure != AttemptFailure::kNone) {
      AttemptFailed(joined.failure, joined.detail, out);
      return;
    }
    phase_ = Phase::kAwaitHead;
    OnResponseHead(joined.head, out);
    OnResponseBody(joined.body, out);
    OnResponseEnd(false, out);
  }
}

void Exchange::Coordinator::Dial(Outbox& out) {
  Await(Phase::kDial, attempts_.provider()->timeouts.connect);
  out.dial = attempts_.provider();
}

void Exchange::Coordinator::OnUpstreamReady(bool reused, Outbox& out) {
  if (phase_ != Phase::kDial || !PassGate(out)) {
    return;
  }
  attempts_.Connected(reused);
  upstream().Write(out.upstream);
  if (objects_ != nullptr && objects_->lists()) [[unlikely]] {
    objects_->SetSent(upstream().WithBody(""));
  }
  attempts_.Written();
  out.expect_no_body = request_.method() == http::Method::kHead;
  if (context_.buffers->bytes_in_use() > context_.options.kept_bytes_max) {
    request_.Release(true);  // there is no room to keep it for a retry
  }
  Await(Phase::kAwaitHead, attempts_.first_byte_timeout());
}

// Called directly before a write, because the gate reads the clock. False: nothing may be sent.
bool Exchange::Coordinator::PassGate(Outbox& out) {
  if (context_.gate == nullptr) [[likely]] {
    return true;
  }
  const GateLook look = context_.gate->Look();
  if (!look.open) {
    GateClosed(out);
    return false;
  }
  record().term = look.term;
  context_.admitted_ns = look.now_ns;
  return true;
}

void Exchange::Coordinator::OnWriteRefused(Outbox& out) {
  AURORA_CHECK(phase_ == Phase::kAwaitHead && attempts_.any_written());
  out.upstream.Clear();
  out.expect_no_body = false;
  request_.CancelRelease();
  attempts_.WriteRefused();
  GateClosed(out);
}

// Another node may serve the request only if it was certainly not executed here.
void Exchange::Coordinator::GateClosed(Outbox& out) {
  attempts_.Withdraw();
  out.release_upstream = true;  // it was not used
  out.gate_closed = true;
  if (attempts_.any_written() || client_.provisional()) {
    Reject(
        {{503, "no_active_node", "This node stopped being the active one before the request could be tried again.", ""},
         model::Outcome::kServerError,
         admission::kRetrySoon},
        out);
    return;
  }
  phase_ = Phase::kHandedOver;
  out.hand_over = true;
}

void Exchange::Coordinator::OnResponseHead(const http::Head& head, Outbox& out) {
  if (phase_ != Phase::kAwaitHead) {
    return;
  }
  if (head.status == 101 || head.status < 100) {
    out.close_upstream = true;
    AttemptFailed(AttemptFailure::kBadResponse, "unexpected protocol switch", out);
    return;
  }
  if (head.status < 200) {
    return;
  }
  if (tracer_.active()) [[unlikely]] {
    tracer_.OnStatus(head.status);
  }
  if (IsRedirect(head.status)) [[unlikely]] {
    out.close_upstream = true;
    if (attempts_.FollowRedirect(head, replayable())) {
      Dial(out);
    } else {
      Reject(attempts_.RedirectError(head), out);
    }
    return;
  }
  OnFinalHead(head, out);
}

void Exchange::Coordinator::BeginRelay(const http::Head& head, Outbox& out) {
  phase_ = Phase::kRelay;
  ResponseRelay::Source source{.provider = attempts_.provider(),
                               .credential = attempts_.credential(),
                               .listed = attempts_.model(),
                               .pause = {},
                               .limited = settlement_.reservation().held(),
                               .priced_by_tier = admission_.catalog().has_tiers || attempts_.model() == nullptr};
  if (filters_.translation() != nullptr) [[unlikely]] {
    source.pause = PauseOf(head, context_.unix_us, Duration());
  }
  if (head.status >= 400) [[unlikely]] {
    source.added_stream_options = AddsStreamOptions(context_, request_, *source.provider, filters_);
    source.may_lack_responses = head.status == 404 && request_.by_model() && replayable() &&
                                !request_.MayBelongToOtherAccount(head.status) &&
                                translation::MayFallBackToChat(Task());
    if (attempts_.ForbidsClientRetry(head)) {
      client_.ForbidRetry();
    }
  }
  const ResponseRelay::Result result = relay_.Begin(head, source, out);
  if (cache_.active() && attempts_.on_first_target()) [[unlikely]] {
    cache_.Copy(head, relay_.decompresses(), client_);
  }
  OnRelayed(result, out);
}

void Exchange::Coordinator::OnResponseBody(std::string_view bytes, Outbox& out) {
  if (phase_ == Phase::kRelay && !bytes.empty()) [[likely]] {
    const ResponseRelay::Result result = relay_.OnBody(bytes, out);
    settlement_.Progress(relay_.unreported_output());
    OnRelayed(result, out);
    if ((lease_.bytes() > 0 || relay_.held_bytes() > memory::kUncountedBytes) && phase_ == Phase::kRelay) [[unlikely]] {
      FitResponseMemory(out);
    }
  } else if (phase_ == Phase::kPreview) {
    ContinuePreview(bytes, false, out);
  } else if (phase_ == Phase::kDiscard) {
    discard_left_ -= static_cast<uint32_t>(std::min<size_t>(discard_left_, bytes.size()));
    if (discard_left_ == 0) {
      out.close_upstream = true;
      ScheduleRetry(out);
    }
  }
}

void Exchange::Coordinator::OnResponseEnd(bool reusable, Outbox& out) {
  if (phase_ == Phase::kPreview) [[unlikely]] {
    ContinuePreview("", true, out);
  }
  if (phase_ != Phase::kRelay && phase_ != Phase::kDiscard) {
    return;  // the end of a 1xx, or of a response that has been given up
  }
  attempts_.Disconnected();
  out.release_upstream = reusable;
  out.close_upstream = !reusable;
  if (phase_ == Phase::kRelay) {
    OnRelayed(relay_.OnEnd(out), out);
  } else {
    ScheduleRetry(out);
  }
}

void Exchange::Coordinator::OnReplied(int status, std::string_view body, Outbox& out) {
  if (phase_ == Phase::kAsk) {
    phase_ = Phase::kReadBody;
    OnRequestFiltered(filters_.OnRequestReply(status, body, FilterInput(attempts_.target())), out);
  } else if (phase_ == Phase::kOffload) {
    OnOffloaded(status != 0, out);
  } else if (phase_ == Phase::kReport) {
    OnReported(status, out);
  } else if (phase_ == Phase::kAwaitHub) {
    offload_.reset();
    StartAttempt(out);
  } else if (phase_ == Phase::kRelay && filters_.waiting()) {
    OnRelayed(relay_.OnReply(status, body, out), out);
  }
}

void Exchange::Coordinator::OnRelayed(ResponseRelay::Result result, Outbox& out) {
  using Result = ResponseRelay::Result;
  switch (result.kind) {
    case Result::kRunning:
      return;
    case Result::kComplete: {
      const bool error_event = record().status < 400 && !record().error.view().empty();
      Finish(error_event ? model::Outcome::kServerError : model::OutcomeOf(record().status), out);
      return;
    }
    case Result::kCutShort:
      Finish(model::Outcome::kServerError, out);
      return;
    case Result::kStreamBlocked:
      OnStreamBlocked(filters_.rejection(), out);
      return;
    case Result::kResponseBlocked:
      Reject(filters_.rejection(), out);
      return;
    case Result::kUnusable:
      GiveUp(AttemptFailure::kBadResponse, result.detail, out);
      return;
    case Result::kBroken:
      OnBroken(result.detail, model::Outcome::kServerError, out);
      return;
    case Result::kResendPlain:
    case Result::kResendAsChat:
      if (result.kind == Result::kResendPlain) {
        context_.health->StreamOptionsRefused(attempts_.provider()->slot);
      } else {
        without_responses_ |= attempts_.target_bit();
      }
      relay_.Abandon();
      record().error = "";
      StartAttempt(out);
      return;
  }
}

void Exchange::Coordinator::OnStreamBlocked(const Rejection& rejection, Outbox& out) {
  if (relay_.undecided()) {
    const bool of_provider = !filters_.blocked_by_policy();
    StreamFailedEarly(of_provider ? FailureOf(llm::ClassOfStatus(rejection.error.status)) : AttemptFailure::kNone,
                      rejection, out);
    return;
  }
  attempts_.Drop(out);
  client_.Break(rejection.error, false, out);  // a filter that has blocked is not called again
  Finish(rejection.outcome, out);
}

void Exchange::Coordinator::OnUpstreamFailed(UpstreamFailure failure, std::string_view detail, Outbox& out) {
  if (out.dial != nullptr) {
    return;  // an event of a connection that has just been given up
  }
  const bool late = failure == UpstreamFailure::kTimeout;
  const model::Outcome outcome = late ? model::Outcome::kTimeout : model::Outcome::kServerError;
  const AttemptFailure lost = late ? AttemptFailure::kFirstByteTimeout : AttemptFailure::kReset;
  if (phase_ == Phase::kDial) {
    AttemptFailed(late ? AttemptFailure::kConnectTimeout : AttemptFailure::kConnect, detail, out);
  } else if (phase_ == Phase::kAwaitHead || phase_ == Phase::kPreview) {
    if (phase_ == Phase::kAwaitHead && failure == UpstreamFailure::kReset &&
        attempts_.ReplaceStaleConnection(replayable())) {
      Dial(out);
      out.fresh_connection = true;
    } else {
      AttemptFailed(failure == UpstreamFailure::kBadResponse ? AttemptFailure::kBadResponse : lost, detail, out);
    }
  } else if (phase_ == Phase::kDiscard) {
    ScheduleRetry(out);
  } else if (phase_ == Phase::kRelay) {
    attempts_.Disconnected();
    if (relay_.has_last_event()) {
      OnRelayed(relay_.OnEnd(out), out);
    } else if (relay_.undecided()) {
      StreamFailedEarly(lost, {attempts_.StreamError(late), outcome}, out);
    } else {
      attempts_.OnBrokenResponse();
      OnBroken(detail, outcome, out);
    }
  }
}

// The provider's response has ended before it was complete.
void Exchange::Coordinator::OnBroken(std::string_view detail, model::Outcome outcome, Outbox& out) {
  if (!client_.begun()) [[unlikely]] {
    GiveUp(AttemptFailure::kReset, detail, out);
    return;
  }
  record().NoteError(attempts_.ErrorOf(AttemptFailure::kReset, detail).error.message);
  Interrupt({attempts_.StreamError(false), outcome}, out);
}

// The driver has closed the connection, or `out` tells it to.
void Exchange::Coordinator::AttemptFailed(AttemptFailure failure, std::string_view detail, Outbox& out) {
  preview_.Discard();
  if (tracer_.active()) [[unlikely]] {
    tracer_.EndAttempt(failure, request_.age());
  }
  if (attempts_.OnFailure(failure, replayable())) {
    ScheduleRetry(out);
  } else {
    GiveUp(failure, detail, out);
  }
}

// A translated stream has failed before its first event, so another provider may still respond.
void Exchange::Coordinator::StreamFailedEarly(AttemptFailure failure, const Rejection& rejection, Outbox& out) {
  relay_.Abandon();
  attempts_.Drop(out);
  if (tracer_.active()) {
    tracer_.EndAttempt(failure, request_.age());
  }
  if (attempts_.OnFailure(failure, replayable())) {
    record().error = "";
    ScheduleRetry(out);
  } else {
    Reject(rejection, out);
  }
}

void Exchange::Coordinator::ScheduleRetry(Outbox& out) {
  attempts_.Disconnected();
  if (const std::optional<Duration> delay = attempts_.RetryDelay()) {
    Await(Phase::kBackoff, *delay);
  } else {
    StartAttempt(out);
  }
}

}  // namespace aurora::exchange
