// The relay phase: from the response head to the end of the response, or to the point where the provider broke off.
#include <algorithm>

#include "dataplane/proxy/exchange/state.h"
#include "dataplane/http/headers/forwarded.h"
#include "dataplane/http/payload/error_text.h"
#include "shared/http/url.h"

namespace aurora::exchange {
namespace {

constexpr uint64_t kDiscardBytesMax = 64 * 1024;

AttemptFailure FailureOf(int status) {
  return status == 429   ? AttemptFailure::kRateLimited
         : status >= 500 ? AttemptFailure::kServerError
                         : AttemptFailure::kNone;
}

bool IsRedirect(int status) {
  return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

// Whether a provider's failure says that a later try may succeed, or whether there should be one.
bool AsksToReturn(const http::Head& head) {
  return head.status == 503 || head.status == 529 || head.Find(http::HeaderId::kRetryAfter) != nullptr ||
         head.Find("retry-after-ms") != nullptr || head.Find("x-should-retry") != nullptr;
}

}  // namespace

void Exchange::State::OnResponseHead(const http::Head& head, Outbox& out) {
  if (phase != Phase::kAwaitHead) {
    return;
  }
  if (head.status == 101 || head.status < 100) {
    out.close_upstream = true;
    AttemptFailed(AttemptFailure::kBadResponse, "it switched protocols unasked", out);
    return;
  }
  if (head.status < 200) {
    attempt.interim = true;
    return;
  }
  attempt.interim = false;
  if (trace != nullptr) [[unlikely]] {
    TraceStatus(head.status);
  }
  if (IsRedirect(head.status)) [[unlikely]] {
    Redirected(head, out);
    return;
  }
  const AttemptFailure failure = FailureOf(head.status);
  if ((head.status >= 400 || ctx.health->credentials().troubled()) && attempt.credential != nullptr) [[unlikely]] {
    ctx.health->credentials().Answered(attempt.credential->slot, head.status, ctx.now);
  }
  if (failure == AttemptFailure::kNone && attempt.resting && attempt.credential != nullptr) {
    ctx.health->WakeCredential(attempt.credential->slot);
  }
  ReportHealth(failure);
  if (head.status < 400) {
    ctx.health->latencies().Answered(TargetOf(attempt.current).model, request.stream, ctx.now - attempt.written);
  }
  attempt.last = failure;
  if (head.status < 400 ||
      !(FindNextAccount(head.status) ||
        (AnswerAllowsRetry(head, failure) &&
         MayRetry(failure == AttemptFailure::kNone ? AttemptFailure::kServerError : failure)))) {
    Commit(head, out);
    return;
  }
  if (trace != nullptr) [[unlikely]] {
    TraceAttemptEnd(failure);
  }
  // The request is tried again. If little is left of this response, it is read, so that its connection is reused.
  if (head.body == http::Head::Body::kUntilClose || head.content_length > kDiscardBytesMax) {
    attempt.active = false;
    out.close_upstream = true;
    ScheduleRetry(out);
    return;
  }
  answer.length_left = kDiscardBytesMax;
  phase = Phase::kDiscard;
  deadline = ctx.now + Duration::Millis(500);
}

// A redirect is followed on the provider's own host, with the method and the body. The client never sees one: it would
// send its request, and its key for this gateway, to somebody else.
void Exchange::State::Redirected(const http::Head& head, Outbox& out) {
  constexpr int kRedirectsMax = 3;
  const model::Provider& provider = *attempt.provider;
  const std::string_view location = head.Value(http::HeaderId::kLocation).substr(0, 2048);
  std::string_view path = location;
  const std::string origin = (provider.tls ? "https://" : "http://") + provider.authority;
  if (path.starts_with(origin)) {
    path.remove_prefix(origin.size());
  }
  out.close_upstream = true;
  if (path.size() > 1 && path[0] == '/' && path[1] != '/' && attempt.redirects < kRedirectsMax &&
      request.keep.holds_memory() && http::IsSafePath(http::PathOf(path))) {
    ++attempt.redirects;
    attempt.location = std::make_unique<std::string>(path);
    phase = Phase::kDial;
    deadline = ctx.now + provider.timeouts.connect;
    out.dial = &provider;
    return;
  }
  attempt.active = false;
  ctx.health->Succeeded(TargetOf(attempt.current));
  Fail({502, "provider_redirects",
        Join({"Provider '", provider.name, "' redirects to ", location.substr(0, 256),
              "; set its base_url to the address that it redirects to."}),
        ""},
       model::Outcome::kServerError, out);
}

// This response becomes the answer. From here on no other provider can be tried.
void Exchange::State::Commit(const http::Head& head, Outbox& out) {
  const bool identity = answer::IsIdentity(head) || MustUnpack(head);
  const bool events = identity && answer::HasEvents(head);
  const answer::Passes passes =
      answer.unpacks ? (hold == nullptr ? heads::ToClientUnpacked : heads::ToCountedClientUnpacked)
                     : (hold == nullptr ? heads::ToClient : heads::ToCountedClient);
  answer.doubtful = (head.status == 400 || head.status == 422) && AsksForUsage() && identity;
  const bool steps_read = (steps.sees() & (events ? steps::Step::kEvents : steps::Step::kAnswer)) != 0 ||
                          ((answer.early || answer.doubtful) && !events);
  record.status = static_cast<uint16_t>(head.status);
  if (head.status >= 500 && attempt.count > 1 && !AsksToReturn(head)) [[unlikely]] {
    answer.writer.ForbidRetry();  // its client's SDK would repeat what was repeated here already
  }
  const std::string_view id_header = provider::InfoOf(attempt.provider->type).request_id_header;
  record.upstream_request_id =
      id_header.empty() ? head.Value(http::HeaderId::kXRequestId) : head.Value(id_header);
  record.stream = record.stream || events;
  answer.length_left = head.content_length;
  if (catalog().has_tiers) {
    answer.meter.WatchTier();
  }
  phase = Phase::kRelay;
  deadline = ctx.now + attempt.provider->timeouts.first_byte;
  if (attempt.translation != nullptr && !attempt.translation->relays_answer() && identity) [[unlikely]] {
    BeginTranslated(head);
    attempt.translation->ReleaseBody();
  } else if (steps_read && !identity) [[unlikely]] {
    AnswerFailure(AttemptFailure::kBadResponse, "it is packed although nobody asked for that", out);
    return;
  } else if (steps_read && !events && head.body != http::Head::Body::kNone) [[unlikely]] {
    answer.reading = Reading::kWhole;
    WaitingState().status = head.status;
    WaitingState().lines.Append(*ctx.buffers,
                                answer::AnswerWriter::LinesOf(head, passes, IdsNow(), *ctx.arena));
  } else if (answer.early) {
    answer.early = false;
    answer.reading = Reading::kEvents;
  } else {
    const bool changes = events && (steps.sees() & (steps::Step::kEvents | steps::Step::kUsageEvents)) != 0;
    answer.writer.Relay(head, AskerNow(), passes, IdsNow(), changes, *ctx.arena, out.client);
    answer.reading = events                 ? Reading::kEvents
                     : head.status >= 300    ? Reading::kBytes
                     : identity              ? Reading::kJson
                     : UnpackForUsage(head) ? Reading::kPacked
                                             : Reading::kBytes;
    request.close = request.close || !answer.writer.keeps_connection();  // the head has already announced the close
  }
  if (head.status < 400 && !answer.undecided) {  // else the request may be sent again, or be quoted in the error
    ReleaseRequest(out);
  }
  // The key in the cache names the first provider, so no other one's answer is kept.
  if (cached != nullptr && head.status == 200 && identity && attempt.current == 0 && (events || !answer.early))
      [[unlikely]] {
    cached->Copy(head.Value(http::HeaderId::kContentType), answer.writer);
  }
  answer.keepalive_at =
      events && TakesComments() ? ctx.now + ctx.options.keepalive_comment : Instant::Never();
  if (events && !answer.undecided) {
    total = Instant::Never();  // a stream that still sends is never cut
  }
}

// Nobody needs the request any more.
void Exchange::State::ReleaseRequest(const Outbox& out) {
  if (out.upstream.empty()) {
    request.ReleaseKeep();
  } else {
    request.release_next = true;
  }
}

void Exchange::State::OnResponseBody(std::string_view bytes, Outbox& out) {
  if (phase == Phase::kDiscard) {
    answer.length_left -= std::min<uint64_t>(answer.length_left, bytes.size());
    if (answer.length_left == 0) {
      attempt.active = false;
      out.close_upstream = true;
      ScheduleRetry(out);
    }
    return;
  }
  if (phase != Phase::kRelay || bytes.empty()) {
    return;
  }
  if (answer.keepalive_at != Instant::Never()) {
    answer.keepalive_at = ctx.now + ctx.options.keepalive_comment;
  }
  if (record.time_to_first_token_us == 0) {
    record.time_to_first_token_us = std::max<int64_t>((ctx.now - request.started).micros(), 1);
  }
  if (answer.unpacks) [[unlikely]] {
    UnpackBody(bytes, out);
    return;
  }
  ReadBody(bytes, out);
}

// Whether somebody here must read the answer, and the provider has packed it although nobody asked for that.
bool Exchange::State::MustUnpack(const http::Head& head) {
  using steps::Step;
  const bool translated = attempt.translation != nullptr && !attempt.translation->relays_answer();
  const int wanted = answer::HasEvents(head) ? Step::kEvents | Step::kUsageEvents : Step::kAnswer;
  answer.unpacks = ((steps.sees() & wanted) != 0 || answer.early || translated) && UnpackForUsage(head);
  return answer.unpacks;
}

void Exchange::State::UnpackBody(std::string_view bytes, Outbox& out) {
  constexpr size_t kRoom = 16 * 1024;
  size_t size = 0;
  do {
    char* const room = ctx.arena->Allocate(kRoom);
    const absl::StatusOr<size_t> written = answer.inflater->Next(bytes, {room, kRoom});
    if (!written.ok()) {
      DropUpstream(out);
      OnBroken("its answer cannot be unpacked", model::Outcome::kServerError, out);
      return;
    }
    size = *written;
    ctx.arena->ShrinkTo(room + size);
    if (size > 0) {
      ReadBody({room, size}, out);
    }
  } while (phase == Phase::kRelay && (!bytes.empty() || size == kRoom));
}

void Exchange::State::ReadBody(std::string_view bytes, Outbox& out) {
  if (asking()) [[unlikely]] {
    answer.waiting->later.Append(*ctx.buffers, bytes);  // the provider is paused; these bytes were already on their way
    return;
  }
  Touch();
  if (trace != nullptr && answer.reading != Reading::kPacked) [[unlikely]] {
    TraceChunk(bytes);
  }
  if (record.status >= 400 && record.error.view().empty()) [[unlikely]] {
    NoteError(bytes);
  }
  switch (answer.reading) {
    case Reading::kEvents:
    case Reading::kLongEvent:
      RelayEvents(bytes, out);
      return;
    case Reading::kJson:
      CollectUsage(bytes);
      Emit(bytes, out);
      return;
    case Reading::kPacked:
      CollectPackedUsage(bytes);
      Emit(bytes, out);
      return;
    case Reading::kBytes:
      Emit(bytes, out);
      return;
    case Reading::kWhole:
      if (answer.waiting->body.size() + bytes.size() > ctx.options.body_bytes_max) {
        DropUpstream(out);
        AnswerFailure(AttemptFailure::kBadResponse, "it is larger than this gateway can check", out);
        return;
      }
      answer.waiting->body.Append(*ctx.buffers, bytes);
      return;
  }
}

// Keeps for the request log what the provider says of its failure.
void Exchange::State::NoteError(std::string_view said) {
  const std::string text = llm::ErrorText(said, SentNow());
  record.error = text.empty() ? Join({"Provider '", attempt.provider->name, "' reported an error."}) : text;
}

llm::Sent Exchange::State::SentNow() const {
  return {.request = request.keep.view(),
          .credential = attempt.credential == nullptr ? std::string_view() : attempt.credential->header_lines,
          .model = record.model.view()};
}

void Exchange::State::Emit(std::string_view bytes, Outbox& out) {
  record.response_bytes += answer.writer.Body(bytes, *ctx.arena, out.client);
  if (hold != nullptr && ctx.now >= hold->settle_at) [[unlikely]] {
    SettleRunning();
  }
}

// A JSON answer that arrives in one read is read in place.
void Exchange::State::CollectUsage(std::string_view bytes) {
  if (answer.writer.framing() == answer::Framing::kLength && answer.carry.empty() &&
      bytes.size() == answer.length_left) {
    answer.meter.ReadWhole(bytes, record.tokens);
    return;
  }
  answer.meter.ReadPart(bytes, answer.carry, *ctx.buffers, record.tokens);
}

bool Exchange::State::UnpackForUsage(const http::Head& head) {
  if (!http::Inflater::Knows(head.Value(http::HeaderId::kContentEncoding))) {
    return false;
  }
  answer.inflater = std::make_unique<http::Inflater>();
  return true;
}

void Exchange::State::CollectPackedUsage(std::string_view bytes) {
  constexpr size_t kRoom = 16 * 1024;
  char* const room = ctx.arena->Allocate(kRoom);
  if (!answer.meter.ReadPacked(bytes, *answer.inflater, {room, kRoom}, answer.carry, *ctx.buffers, record.tokens)) {
    answer.meter.End(answer.carry, record.tokens);
    answer.reading = Reading::kBytes;
  }
  ctx.arena->ShrinkTo(room);
}

void Exchange::State::OnResponseEnd(bool reusable, Outbox& out) {
  if (phase == Phase::kAwaitHead && attempt.interim) {
    attempt.interim = false;
    return;
  }
  if (phase == Phase::kDiscard) {
    attempt.active = false;
    out.release_upstream = reusable;
    out.close_upstream = !reusable;
    ScheduleRetry(out);
    return;
  }
  if (phase != Phase::kRelay) {
    return;
  }
  attempt.active = false;
  out.release_upstream = reusable;
  out.close_upstream = !reusable;
  if (answer.client_blocked || asking()) {
    out.resume_upstream = true;  // the connection returns to the pool unpaused
  }
  if (asking()) [[unlikely]] {
    answer.waiting->ended = true;
    return;
  }
  CompleteAnswer(out);
}

// The provider's response is complete.
void Exchange::State::CompleteAnswer(Outbox& out) {
  switch (answer.reading) {
    case Reading::kEvents:
    case Reading::kLongEvent:
      if (!FlushEvents(out)) {
        return;
      }
      if (answer.undecided) [[unlikely]] {
        Decide(out);  // a step has kept every event
      }
      break;
    case Reading::kWhole: {
      const std::string_view body = ctx.arena->Copy(answer.waiting->body.view());
      if (answer.doubtful && body.find("stream_options") != std::string_view::npos) {
        SendWithoutStreamOptions(out);
        return;
      }
      answer.meter.ReadWhole(body, record.tokens);
      ShowAnswer(static_cast<int>(steps.size()) - 1, body, out);
      return;
    }
    case Reading::kJson:
    case Reading::kPacked:
    case Reading::kBytes:
      break;
  }
  EndAnswer(out);
}

// The provider does not know `stream_options`, which this gateway had added to learn the usage.
void Exchange::State::SendWithoutStreamOptions(Outbox& out) {
  ctx.health->StreamOptionsRefused(attempt.provider->slot);
  answer.doubtful = false;
  answer.reading = Reading::kBytes;
  answer.waiting.reset();
  record.time_to_first_token_us = 0;
  record.error = "";
  StartAttempt(out);
}

// Ends the answer after its whole body has been passed on.
void Exchange::State::EndAnswer(Outbox& out) {
  answer.writer.End(*ctx.arena, out.client);
  out.close_client = out.close_client || request.close;
  const bool failed_in_stream = record.status < 400 && !record.error.view().empty();
  Finish(failed_in_stream ? model::Outcome::kServerError : model::OutcomeOf(record.status), out);
}

void Exchange::State::OnUpstreamFailed(UpstreamFailure failure, std::string_view detail, Outbox& out) {
  if (out.dial != nullptr) {
    return;  // an event of a connection that this step has just given up
  }
  switch (phase) {
    case Phase::kDial:
      AttemptFailed(failure == UpstreamFailure::kTimeout ? AttemptFailure::kConnectTimeout : AttemptFailure::kConnect,
                    detail, out);
      return;
    case Phase::kAwaitHead:
      if (attempt.reused && !attempt.stale_used && failure == UpstreamFailure::kReset &&
          request.keep.holds_memory() && !OutcomeUnknown(AttemptFailure::kReset)) {
        // The provider closed an idle connection just as we took it. It processed nothing, and this is no sign of a
        // fault.
        attempt.stale_used = true;
        phase = Phase::kDial;
        deadline = ctx.now + attempt.provider->timeouts.connect;
        out.dial = attempt.provider;
        out.fresh_connection = true;
        return;
      }
      AttemptFailed(failure == UpstreamFailure::kTimeout       ? AttemptFailure::kFirstByteTimeout
                    : failure == UpstreamFailure::kBadResponse ? AttemptFailure::kBadResponse
                                                               : AttemptFailure::kReset,
                    detail, out);
      return;
    case Phase::kDiscard:
      attempt.active = false;
      ScheduleRetry(out);
      return;
    case Phase::kRelay:
      attempt.active = false;
      if (answer.undecided) [[unlikely]] {
        const bool late = failure == UpstreamFailure::kTimeout;
        FailUndecided(late ? AttemptFailure::kFirstByteTimeout : AttemptFailure::kReset,
                      {late ? 504 : 502, late ? "provider_timeout" : "provider_error",
                       Join({"Provider '", attempt.provider->name, "' broke off the stream."}), ""},
                      late ? model::Outcome::kTimeout : model::Outcome::kServerError, out);
        return;
      }
      ctx.health->AnswerFailed(TargetOf(attempt.current), ctx.now);
      OnBroken(detail,
               failure == UpstreamFailure::kTimeout ? model::Outcome::kTimeout : model::Outcome::kServerError, out);
      return;
    default:
      return;
  }
}

// The provider's answer has ended before it was complete.
void Exchange::State::OnBroken(std::string_view detail, model::Outcome outcome, Outbox& out) {
  if (!answer.writer.begun()) [[unlikely]] {
    AnswerFailure(AttemptFailure::kReset, detail, out);
    return;
  }
  NoteFirstError(
      Join({"Provider '", attempt.provider->name, "' broke off its answer", detail.empty() ? "" : ": ", detail, "."}));
  BreakAnswer({502, "provider_error", Join({"Provider '", attempt.provider->name, "' broke off the stream."}), ""},
              out);
  Finish(outcome, out);
}

// The answer cannot be completed.
void Exchange::State::BreakAnswer(const llm::ApiError& error, Outbox& out) {
  out.close_client = true;
  NoteFirstError(error.message);
  if (attempt.translation != nullptr && answer.writer.events()) {
    if (const std::string_view end = attempt.translation->Break(); !end.empty()) {
      Emit(ctx.arena->Copy(end), out);
      answer.writer.End(*ctx.arena, out.client);
      return;
    }
  }
  record.response_bytes += answer.writer.Break(request.dialect, error, answer.reading == Reading::kLongEvent,
                                               *ctx.arena, out.client);
}

}  // namespace aurora::exchange
