// From the headers of a provider's final response to the decision whether it is relayed or another attempt follows.
#include "dataplane/proxy/exchange/coordinator.h"

namespace aurora::exchange {
namespace {

// Before a retry, this much of the failed response is read so that its connection can be reused.
constexpr uint32_t kDiscardBytesMax = 64 * 1024;
constexpr Duration kDiscardTimeMax = Duration::Millis(500);

}  // namespace

void Exchange::Coordinator::OnFinalHead(const http::Head& head, Outbox& out) {
  if (!attempts_.has_alternative() || !ResponsePreview::Helps(head) || !replayable()) [[likely]] {
    RelayOrRetry(head, llm::FailureClass::kNone, out);
    return;
  }
  preview_.Begin(head, attempts_.has_class_fallbacks(), *context_.buffers);
  phase_ = Phase::kPreview;
  if (!attempts_.has_own_timeout()) {
    deadline_ = context_.now + attempts_.provider()->timeouts.first_byte;
  }
}

void Exchange::Coordinator::ContinuePreview(std::string_view bytes, bool last, Outbox& out) {
  const std::optional<llm::FailureClass> failure = preview_.Add(bytes, last, *context_.buffers);
  if (!failure) {
    if (!attempts_.has_own_timeout()) {
      deadline_ = context_.now + attempts_.provider()->timeouts.idle;
    }
    return;
  }
  http::Head head;
  const std::string_view body = preview_.Take(head, *context_.arena);
  RelayOrRetry(head, *failure, out);
  OnResponseBody(body, out);
}

// `in_body`: the class of failure that the body has shown.
void Exchange::Coordinator::RelayOrRetry(const http::Head& head, llm::FailureClass in_body, Outbox& out) {
  if (!attempts_.OnResponse(head, in_body, replayable(),
                            head.status >= 400 && request_.MayBelongToOtherAccount(head.status))) [[likely]] {
    BeginRelay(head, out);
    return;
  }
  if (tracer_.active()) [[unlikely]] {
    tracer_.EndAttempt(head.status < 400 ? AttemptFailure::kBadResponse : AttemptFailure::kNone, request_.age());
  }
  // A stream may stay open after its error event.
  if (head.body == http::Head::Body::kUntilClose || head.content_length > kDiscardBytesMax ||
      (head.status < 300 && answer::HasEvents(head))) {
    out.close_upstream = true;
    ScheduleRetry(out);
  } else {
    discard_left_ = kDiscardBytesMax;
    Await(Phase::kDiscard, kDiscardTimeMax);
  }
}

}  // namespace aurora::exchange
