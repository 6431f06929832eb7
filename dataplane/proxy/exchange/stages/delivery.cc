#include "dataplane/proxy/exchange/stages/delivery.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "dataplane/proxy/admission/body_memory.h"
#include "dataplane/proxy/exchange/attempts/attempt_end.h"
#include "dataplane/proxy/exchange/attempts/correcting.h"
#include "dataplane/proxy/exchange/attempts/fallback.h"
#include "dataplane/proxy/exchange/attempts/native_route.h"
#include "dataplane/proxy/exchange/attempts/preview_timer.h"
#include "dataplane/proxy/exchange/attempts/quotas.h"
#include "dataplane/proxy/exchange/attempts/race.h"
#include "dataplane/proxy/exchange/attempts/target.h"
#include "dataplane/proxy/exchange/state/memory.h"
#include "dataplane/proxy/exchange/uploads.h"

namespace aurora::exchange {
namespace {

// Before a retry, this much of the failed response is read so that its connection can be reused.
constexpr uint16_t kDiscardBytesMax = UINT16_MAX;
// How long the start of a stream is held only because it may report a rate limit.
constexpr Duration kBriefPreviewTime = Duration::Millis(500);

bool IsRedirect(int status) {
  return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

bool NamesPause(const http::Head& head) {
  return head.Find(http::HeaderId::kRetryAfter) != nullptr || head.Find("retry-after-ms") != nullptr;
}

// Whether the response goes on without a result of its preview. The status of a 429 says enough.
bool IsDispensable(const ResponsePreview& preview) {
  return preview.status() == 429 || preview.brief();
}

// Returns the failure of an attempt whose connection has broken before its relay has begun.
AttemptFailure FailureBeforeRelay(UpstreamFailure failure, Phase phase) {
  const bool late = failure == UpstreamFailure::kTimeout;
  if (phase == Phase::kDial) {
    return late ? AttemptFailure::kConnectTimeout : AttemptFailure::kConnect;
  }
  if (failure == UpstreamFailure::kBadResponse) {
    return AttemptFailure::kBadResponse;
  }
  return late ? AttemptFailure::kFirstByteTimeout : AttemptFailure::kReset;
}

}  // namespace

Next Delivery::OnHead(const http::Head& head, Outbox& out) {
  routing_.may_detour = false;  // Another node would send the request to this provider again.
  const bool is_interim = head.status >= 100 && head.status < 200 && head.status != 101;
  if (!waiting_.in(Phase::kAwaitHead) || is_interim) {
    return Next::kWait;
  }
  if (head.status < 200) {
    return FailedAttempt(attempts_, AttemptFailure::kBadResponse, "unexpected protocol switch");
  }

  client_.tracer.OnStatus(head.status);
  if (IsRedirect(head.status)) [[unlikely]] {
    out.close_upstream = true;
    return attempts_.FollowRedirect(head, client_.replayable()) ? Next::kRedial : Next(attempts_.RedirectError(head));
  }

  // Most responses need no preview, and their relay begins at once.
  attempts_.latest().has_head = true;
  if (BeginsPreview(head)) {
    return Next::kWait;
  }
  return RelayOrRetry(head, llm::FailureClass::kNone, /*body=*/"", out);
}

// Returns true if the start of the body is needed to decide about this response, and holds it back from now on.
bool Delivery::BeginsPreview(const http::Head& head) {
  const ClientRequest& request = client_.request;
  const bool may_be_limited = head.status == 429 || (request.stream() && head.status == 200 && NamesPause(head));
  const bool may_go_on = attempts_.has_alternative() || may_be_limited || attempt().takes_native_route();
  const bool classifies = may_go_on && client_.replayable() && ResponsePreview::MayShowFailure(head);
  const bool sniffs = request.may_stream() && ResponsePreview::MayBeMislabelled(head);
  const bool reads_error = Correcting(client_, routing_, upstream_).Reads(head);
  if (!classifies && !sniffs && !reads_error) [[likely]] {
    return request.stream() && AwaitsRateLimit(head);
  }

  // The provider continues a background response without its stream. So its first event must reach the filter that
  // records the job, and another attempt would start a second one.
  const bool past_opening = classifies && !routing_.may_start_job() && (HoldsOpening() || NamesPause(head));
  attempt().preview.Begin(head, {classifies, past_opening, sniffs, /*brief=*/false, reads_error}, *context_.buffers);
  AwaitPreview(attempt().preview, attempts_.timeouts().first_byte(), context_.now, attempts_, waiting_);
  return true;
}

// A request with a single account can still wait for the end of a rate limit. Responses reports one after the events
// that open its stream, and the other protocols in the first event.
bool Delivery::AwaitsRateLimit(const http::Head& head) {
  const bool is_paced =
      context_.capacity != nullptr && client_.request.by_model() && !attempts_.provider()->client_credential;
  const bool can_wait = is_paced && client_.replayable() && !upstream_.races();
  if (!can_wait || head.status != 200 || !answer::IsEventStream(head)) {
    return false;
  }

  const bool past_opening = client_.request.route().dialect == model::Dialect::kResponses && !routing_.may_start_job();
  attempt().preview.Begin(head, {.past_opening = past_opening, .brief = true}, *context_.buffers);
  (void)waiting_.Await(Phase::kPreview, context_.now + kBriefPreviewTime);
  return true;
}

// Whether anything depends on the first content.
bool Delivery::HoldsOpening() const {
  const routing::Route& route = attempts_.route();
  const Targets& targets = attempts_.targets();
  const bool has_other_target = targets.current() + 1U < route.count || targets.NextOfRole() < route.count;
  const bool has_other_account = attempts_.provider()->credentials.size() > 1 || attempts_.provider()->pool;
  if (has_other_target || has_other_account || upstream_.races()) {
    return true;
  }
  // The strategy `latency` must measure all targets alike.
  return route.by_latency || attempts_.timeouts().first_token_deadline() != Instant::Never();
}

Next Delivery::ContinuePreview(std::string_view bytes, bool last, Outbox& out) {
  ResponsePreview& preview = attempt().preview;
  if (const std::optional<llm::FailureClass> failure = preview.Add(bytes, last, *context_.buffers)) {
    const bool lacks_content = preview.opened() && !preview.decided() && !preview.brief();
    if (last && lacks_content && *failure == llm::FailureClass::kNone) {
      return OnStopped({ResponseRelay::Result::kIncomplete, "the stream is incomplete"});
    }
    return EndPreview(*failure, out);
  }

  if (attempt().permit != nullptr) [[unlikely]] {
    Quotas(client_, routing_).OnProgress(attempt(), /*is_previewed=*/true);
  }
  AwaitPreview(preview, attempts_.timeouts().idle(), context_.now, attempts_, waiting_);

  // Without memory to hold more, the stream is relayed, which gives up only the retry.
  const bool is_long = preview.held_bytes() > llm::kErrorBytesMax && preview.opened();
  if (is_long && GrowMemory(client_, KeptBytes(client_, routing_, upstream_) + preview.held_bytes())) {
    return EndPreview(llm::FailureClass::kNone, out);
  }
  return Next::kWait;
}

Next Delivery::EndPreview(llm::FailureClass failure, Outbox& out) {
  ResponsePreview& preview = attempt().preview;
  http::Head head;
  const std::string_view body = preview.Take(head, *context_.arena);
  const bool expects_events = client_.request.stream() && client_.request.rules().action == routes::Action::kGenerate;
  if (body.empty() && expects_events && preview.accepted() && !preview.brief()) {
    return OnStopped({ResponseRelay::Result::kIncomplete, "it is empty"});
  }
  if (failure != llm::FailureClass::kNone && preview.accepted()) {
    attempt().relay.Skip(body);  // It may report usage, and may not be relayed.
  }

  const Next next = RelayOrRetry(head, failure, body, out);
  return next.waits() ? TakeBody(body, out) : next;
}

// `in_body` is the class of failure that `body`, the start of the response, has shown.
Next Delivery::RelayOrRetry(const http::Head& head, llm::FailureClass in_body, std::string_view body, Outbox& out) {
  if (head.status == 400 && client_.request.by_model()) [[unlikely]] {
    in_body = llm::ClassOfAmazonError(head.Value("x-amzn-errortype")).value_or(in_body);
  }
  if (NeedsOtherRoute(head, in_body, body)) [[unlikely]] {
    return RepeatOnOtherRoute(head.status, out);
  }
  in_body = Quotas(client_, routing_).OnResponse(attempt().permit.get(), head, in_body, body);

  // A name that only the client has chosen is no concern of the operator.
  if (in_body == llm::FailureClass::kUnknownModel && context_.options.on_unknown_model) [[unlikely]] {
    if (attempts_.alias_target() != nullptr || attempts_.model() != nullptr) {
      context_.options.on_unknown_model(*attempts_.provider(), client_.record().model.view());
    }
  }

  // The second attempt of a race wins with any content. If it fails, the request returns to the parked one.
  if (upstream_.races()) [[unlikely]] {
    if (head.status != 200 || in_body != llm::FailureClass::kNone) {
      (void)attempts_.OnResponse(head, in_body, /*replayable=*/false, /*maybe_other_account=*/false);
      return attempts_.ErrorOf(AttemptFailure::kServerError, "");
    }
    Race(client_, routing_, upstream_, waiting_).EndParked(AttemptFailure::kHedged, out);
  }

  if (Correcting(client_, routing_, upstream_).OnResponse(head, in_body, body)) [[unlikely]] {
    return Discard(head, out);
  }
  if (head.status >= 400 && client_.replayable()) [[unlikely]] {
    if (Fallback(attempts_).LeaveUnable(head.status, body, client_.request.body())) {
      return Discard(head, out);
    }
  }
  const bool maybe_other_account = head.status >= 400 && client_.request.MayBelongToOtherAccount(head.status);
  if (attempts_.OnResponse(head, in_body, client_.replayable(), maybe_other_account)) [[unlikely]] {
    return Discard(head, out);
  }

  if (&client_.request.route() == &routes::kGoogleUpload) [[unlikely]] {
    return BeginRelay(*WithOwnUploadUrls(client_, *attempts_.provider(), head), out);
  }
  return BeginRelay(head, out);
}

// Returns true if the provider has rejected the attempt before it ran, and may serve it at another path.
bool Delivery::NeedsOtherRoute(const http::Head& head, llm::FailureClass in_body, std::string_view body) {
  Attempts::Latest& latest = attempts_.latest();

  // The name of a deployment need not show that its model is too new for Azure's stable API version.
  if (head.status == 400 && client_.request.by_model()) [[unlikely]] {
    const bool has_stable_version = latest.provider->type == model::ProviderType::kAzure &&
                                    latest.provider->api_version.empty() && !latest.preview_version;
    if (has_stable_version && client_.replayable() && !upstream_.races() && body.contains("only for api versions")) {
      latest.preview_version = true;
      return true;
    }
  }

  const bool has_two_routes = attempt().takes_native_route() || latest.common_route;
  return has_two_routes && NativeRoute(client_, routing_, upstream_).IsRefusal(head, in_body, body);
}

Next Delivery::RepeatOnOtherRoute(int status, Outbox& out) {
  Fallback(attempts_).RepeatOnOtherRoute(status);
  client_.tracer.EndAttempt(AttemptFailure::kNone, client_.request.age());
  waiting_.Enter(Phase::kBackoff);
  out.close_upstream = true;
  out.upstream.Clear();  // It may lie in the translation, which is replaced.
  return Next::kTranslatable;
}

// Another attempt follows this response.
Next Delivery::Discard(const http::Head& head, Outbox& out) {
  client_.tracer.EndAttempt(head.status < 400 ? AttemptFailure::kBadResponse : AttemptFailure::kNone,
                            client_.request.age());

  // The connection is worth keeping only if the response ends soon. A stream may stay open after its error event.
  const bool may_be_long = head.body == http::Head::Body::kUntilClose || head.content_length > kDiscardBytesMax;
  if (may_be_long || (head.status < 300 && answer::HasEvents(head))) {
    attempts_.Drop(out);
    return {Next::kRetry, attempts_.RetryDelay()};
  }
  RetireAttempt(client_, routing_, upstream_, waiting_, out);
  discarding_.bytes_left = kDiscardBytesMax;
  return waiting_.Await(Phase::kDiscard, context_.now + kFailedBodyTimeMax);
}

// From here on, ResponseRelay forwards the response to the client, and reads the tokens that it reports.
Next Delivery::BeginRelay(const http::Head& head, Outbox& out) {
  waiting_.Enter(Phase::kRelay);
  client_.record().attempts = static_cast<uint16_t>(attempts_.count());
  routing_.restart.StayOnThisNode();

  translation::Translation* const translation = attempt().translation.get();
  ResponseRelay::Source source{.provider = attempts_.provider(),
                               .credential = attempts_.credential(),
                               .listed = attempts_.model(),
                               .model = &client_.record().model,
                               .translation = translation,
                               .workflow = routing_.filters,
                               .snapshot = client_.admission.snapshot(),
                               .pause = translation == nullptr ? Duration() : PauseOf(head, context_.unix_us, {}),
                               .limited = client_.settlement.reservation().held(),
                               .idle = &attempts_.timeouts().idle()};
  if (head.status >= 400) [[unlikely]] {
    const bool may_resend = head.status == 404 && client_.request.by_model() && client_.replayable();
    source.may_lack_responses = may_resend && !client_.request.MayBelongToOtherAccount(head.status) &&
                                translation::MayFallBackToChat(TranslationTaskOf(client_, routing_));
    if (attempts_.ForbidsClientRetry(head)) {
      client_.response.ForbidRetry();
    }
  }
  client_.ShowBudget(head.status < 400 && !source.provider->client_credential);

  // The cache's key names the first target and its workflow.
  const bool fills_cache = attempts_.targets().current() == 0 && !routing_.restart.switched();
  const std::unique_ptr<http::Head> masked =
      llm::SecretMask::MaskHeaders(head, *source.provider, source.credential, *context_.arena);
  return OnRelayed(
      attempt().relay.Begin(masked == nullptr ? head : *masked, source, fills_cache ? &routing_.cache : nullptr, out));
}

Next Delivery::OnBody(std::string_view bytes, Outbox& out) {
  if (upstream_.takes_native_route()) [[unlikely]] {
    bytes = NativeRoute::DecodeBody(attempt(), waiting_.phase(), bytes, *context_.arena);
  }
  return TakeBody(bytes, out);
}

Next Delivery::TakeBody(std::string_view bytes, Outbox& out) {
  if (waiting_.in(Phase::kRelay) && !bytes.empty()) [[likely]] {
    return OnRelayed(attempt().relay.OnBody(bytes, out));
  }
  if (waiting_.in(Phase::kPreview)) {
    return ContinuePreview(bytes, /*last=*/false, out);
  }
  if (!waiting_.in(Phase::kDiscard)) {
    return Next::kWait;
  }
  discarding_.bytes_left -= static_cast<uint16_t>(std::min<size_t>(discarding_.bytes_left, bytes.size()));
  return discarding_.bytes_left > 0 ? Next::kWait : OnEnd(/*reusable=*/false, out);
}

Next Delivery::OnEnd(bool reusable, Outbox& out) {
  if (waiting_.in(Phase::kPreview)) [[unlikely]] {
    if (const Next next = ContinuePreview("", /*last=*/true, out); !next.waits()) {
      return next;
    }
  }
  if (!waiting_.in(Phase::kRelay) && !waiting_.in(Phase::kDiscard)) {
    return Next::kWait;  // It is the end of a 1xx, or of a response that has been given up.
  }

  attempts_.Disconnected();
  reusable = reusable && !client_.request.streams_body();  // The provider may not have read all of such a body.
  out.release_upstream = reusable;
  out.close_upstream = !reusable;
  if (waiting_.in(Phase::kDiscard)) {
    return {Next::kRetry, attempts_.RetryDelay()};
  }
  return OnRelayed(attempt().relay.OnEnd(/*lost=*/false, out));
}

Next Delivery::OnResponse(const Next::Response& response, Outbox& out) {
  if (const Next next = OnHead(*response.head, out); !next.waits()) {
    return next;
  }
  if (const Next next = TakeBody(response.body, out); !next.waits()) {
    return next;
  }
  return OnEnd(/*reusable=*/false, out);
}

Next Delivery::OnFilterReply(int status, std::string_view body, Outbox& out) {
  if (!waiting_.in(Phase::kRelay) || !attempt().relay.filters().waiting()) {
    return Next::kWait;
  }
  return OnRelayed(attempt().relay.OnReply(status, body, out));
}

Next Delivery::OnRelayed(ResponseRelay::Result result) {
  if (result.kind != ResponseRelay::Result::kRunning) {
    return OnStopped(result);
  }

  const ResponseRelay& relay = attempt().relay;
  client_.settlement.Progress(relay.output_so_far());
  if (pool::Lease* const lease = attempts_.latest().server.get(); lease != nullptr) [[unlikely]] {
    lease->OnProgress(relay.output_so_far(), context_.now);
  }
  if (attempt().permit != nullptr) [[unlikely]] {
    Quotas(client_, routing_).OnProgress(attempt(), /*is_previewed=*/false);
  }
  const bool counts_memory = client_.lease.bytes() > 0 || relay.held_bytes() > memory::kUncountedBytes;
  return counts_memory ? FitResponseMemory() : Next::kWait;
}

// Gives back the memory of a request that has been freed, and takes that of a response that is held.
Next Delivery::FitResponseMemory() {
  constexpr uint64_t kResponseCopies = 4;  // in a buffer that grows, for the filters, and in the socket's write queue
  const uint64_t held = attempt().relay.held_bytes();

  // If no other attempt can follow, the copies of the request are of no use either.
  if (!client_.request.held()) {
    if (attempt().translation != nullptr) {
      attempt().translation->ReleaseBody();
    }
    routing_.restart.ReleaseCopies();
  }

  const uint64_t total = KeptBytes(client_, routing_, upstream_) + kResponseCopies * held;
  client_.lease.Open(context_.bodies, client_.admission.owner());
  const memory::Grant grant = client_.lease.Resize(total <= memory::kUncountedBytes ? 0 : total);
  if (grant == memory::Grant::kGranted || held <= memory::kUncountedBytes) {
    return Next::kWait;
  }
  Rejection rejection = admission::NoBodyMemory(grant);
  rejection.outcome = model::Outcome::kRejected;  // The provider has done the work, so it is charged.
  return rejection;
}

Next Delivery::OnStopped(ResponseRelay::Result result) {
  using Result = ResponseRelay::Result;
  const ResponseFilters& filters = attempt().relay.filters();
  switch (result.kind) {
    case Result::kRunning:
    case Result::kComplete:
      return EndReason::kComplete;
    case Result::kBlocked:  // A translation blocks a response that reports the provider's own failure.
      if (const AttemptFailure failure = FailureOf(llm::ClassOfStatus(filters.rejection().error.status));
          !filters.blocked_by_policy() && failure != AttemptFailure::kNone) {
        return Ending(EndReason::kUpstreamFailed, filters.rejection(), failure);
      }
      return Ending(EndReason::kBlocked, filters.rejection());
    case Result::kReplaced:
      return Rejection{{result.status, "provider_error", result.detail, ""}, model::OutcomeOf(result.status)};
    case Result::kUnusable:
      return Ending(EndReason::kRejected, attempts_.ErrorOf(AttemptFailure::kBadResponse, result.detail),
                    AttemptFailure::kBadResponse);
    case Result::kIncomplete:  // The provider has ended it, so it cannot be working on the request any more.
      return Ending(EndReason::kUpstreamFailed, attempts_.ErrorOf(AttemptFailure::kReset, result.detail),
                    AttemptFailure::kServerError);
    case Result::kLost:
      return Broken(/*late=*/false, "");
    case Result::kResendPlain:
      context_.health->StreamOptionsRefused(attempts_.provider()->slot);
      return {Next::kRetry, Next::Delay()};
    case Result::kResendAsChat:
      routing_.without_responses |= attempts_.target_bit();
      return {Next::kRetry, Next::Delay()};
  }
  std::unreachable();
}

// The provider's connection has failed in the middle of its response. `late` means by a timeout.
Next Delivery::Broken(bool late, std::string_view detail) {
  ResponseRelay& relay = attempt().relay;
  const AttemptFailure failure = late ? AttemptFailure::kFirstByteTimeout : AttemptFailure::kReset;
  if (!client_.response.committed() && (late || !relay.reads_events())) {
    return FailedAttempt(attempts_, failure, detail);
  }

  relay.NoteError(attempts_.ErrorOf(AttemptFailure::kReset, detail).error.message);
  const std::string_view message =
      context_.arena->Join({"Provider '", attempts_.provider()->name, "' aborted the stream."});
  const model::Outcome outcome = late ? model::Outcome::kTimeout : model::Outcome::kServerError;
  return Ending(EndReason::kUpstreamFailed, {{502, "provider_error", message, ""}, outcome}, failure);
}

Next Delivery::OnFailure(UpstreamFailure failure, std::string_view detail, Outbox& out) {
  if (out.dial != nullptr) {
    return Next::kWait;  // It is an event of a connection that has just been given up.
  }
  if (waiting_.in(Phase::kPreview) && IsDispensable(attempt().preview)) {
    if (const Next next = EndPreview(llm::FailureClass::kNone, out); !next.waits()) {
      return next;
    }
  }

  // The provider may have closed a pooled connection just when the request was written.
  const bool may_be_stale = waiting_.in(Phase::kAwaitHead) && failure == UpstreamFailure::kReset;
  if (may_be_stale && attempts_.ReplaceStaleConnection(client_.replayable())) {
    out.fresh_connection = true;
    return Next::kRedial;
  }
  if (waiting_.in(Phase::kDial) || waiting_.in(Phase::kAwaitHead) || waiting_.in(Phase::kPreview)) {
    attempts_.Disconnected();
    return FailedAttempt(attempts_, FailureBeforeRelay(failure, waiting_.phase()), detail);
  }
  if (!waiting_.in(Phase::kRelay)) {
    return OnEnd(/*reusable=*/false, out);
  }

  // What has arrived, but has not been relayed yet, may be the whole response.
  attempts_.Disconnected();
  ResponseRelay& relay = attempt().relay;
  if (relay.has_last_event() || relay.filters().waiting() || relay.yielded()) {
    return OnRelayed(relay.OnEnd(/*lost=*/true, out));
  }
  return Broken(/*late=*/failure == UpstreamFailure::kTimeout, detail);
}

Next Delivery::OnTimeout(Outbox& out) {
  if (waiting_.in(Phase::kRelay)) {
    return OnRelayTimeout(out);
  }
  if (waiting_.in(Phase::kDiscard)) {
    return OnEnd(/*reusable=*/false, out);
  }
  if (waiting_.in(Phase::kPreview) && IsDispensable(attempt().preview)) {
    return EndPreview(llm::FailureClass::kNone, out);
  }
  return FailedAttempt(attempts_, FailureBeforeRelay(UpstreamFailure::kTimeout, waiting_.phase()));
}

// The relay has one timer for all that it may wait for.
Next Delivery::OnRelayTimeout(Outbox& out) {
  ResponseRelay& relay = attempt().relay;
  const bool has_time_left = context_.now < upstream_.TotalDeadline(attempts_);
  if (relay.filters().waiting()) {
    if (has_time_left) {
      return OnRelayed(relay.OnReply(/*status=*/0, "", out));
    }
    return Rejection{{504, "provider_timeout", "The response could not be checked within timeouts.total.", ""},
                     model::Outcome::kTimeout};
  }
  if (client_.response.blocked()) {
    return EndReason::kClientGone;
  }
  if (relay.yielded() && (has_time_left || relay.has_last_event())) {
    return OnRelayed(relay.Continue(out));
  }

  // It is the provider that is silent. After its last event, that is no fault.
  if (relay.has_last_event()) {
    attempts_.Drop(out);
    return OnRelayed(relay.OnEnd(/*lost=*/true, out));
  }
  if (!client_.response.committed()) {
    return FailedAttempt(attempts_, AttemptFailure::kFirstByteTimeout);
  }
  const std::string_view message =
      context_.arena->Join({"Provider '", attempts_.provider()->name, "' stopped sending data."});
  return Ending(EndReason::kUpstreamFailed, {{504, "provider_timeout", message, ""}, model::Outcome::kTimeout},
                AttemptFailure::kFirstByteTimeout);
}

}  // namespace aurora::exchange
