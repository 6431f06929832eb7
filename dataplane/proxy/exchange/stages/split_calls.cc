#include "dataplane/proxy/exchange/stages/split_calls.h"

#include "dataplane/proxy/exchange/attempts/attempt_end.h"
#include "dataplane/proxy/exchange/attempts/fallback.h"
#include "dataplane/proxy/exchange/attempts/target.h"

namespace aurora::exchange {
namespace {

constexpr std::string_view kCallsTopic = "calls";

}  // namespace

Next SplitCalls::Run(Outbox& out) {
  Attempt& attempt = *upstream_.attempt();
  translation::Translation& texts = *attempt.translation;

  // A retry keeps the vectors that have been paid for, but those of different models cannot be mixed.
  const uint64_t target = attempts_.latest().target_id + attempts_.targets().current();
  std::shared_ptr<dialect::EmbeddingParts>& parts = client_.request.embedded();
  if (parts == nullptr || parts->target() != target || parts->size() != 1 + texts.more().size()) {
    parts = std::make_shared<dialect::EmbeddingParts>(target, client_.request.route().dialect, texts.embedding_plan());
  }

  const auto render = [&client = client_, &attempts = attempts_, &attempt](std::string_view body) {
    return UpstreamRequestOf(client, attempts, attempt).WithBody(body);
  };
  const auto calls =
      std::make_shared<TextCalls>(*attempts_.provider(), attempts_.timeouts().first_byte(), texts, parts, render);
  const auto then = [stage = *this, calls](int status, std::string_view /*body*/, Outbox& later) mutable {
    return status == 0 ? stage.Fail(*calls, AttemptFailure::kFirstByteTimeout, "") : stage.Join(calls, later);
  };
  attempts_.latest().calls_run = true;
  return waiting_.Ask(kCallsTopic, client_, {.timeout = TimeLeft(), .calls = calls}, then, out);
}

// All calls have ended. Many vectors are joined on another thread.
Next SplitCalls::Join(const std::shared_ptr<TextCalls>& calls, Outbox& out) {
  const std::shared_ptr<steps::Job> job = calls->PrepareJoin(client_.request.model());
  if (job == nullptr) {
    return OnJoined(*calls, out);
  }
  const auto then = [stage = *this, calls](int status, std::string_view /*body*/, Outbox& later) mutable {
    return status == 0 ? stage.Fail(*calls, AttemptFailure::kFirstByteTimeout, "") : stage.OnJoined(*calls, later);
  };
  return waiting_.Ask(kCallsTopic, client_, {.timeout = TimeLeft(), .job = job}, then, out);
}

Next SplitCalls::OnJoined(TextCalls& calls, Outbox& out) {
  const TextCalls::Joined& joined = calls.Join();
  if (joined.failure != AttemptFailure::kNone) {
    return Fail(calls, joined.failure, joined.detail);
  }
  EndCalls(calls);

  waiting_.Enter(Phase::kAwaitHead);
  out.Lend(joined.body);
  const bool is_lent = joined.body.view.size() >= Outbox::kLentBytesMin;
  const std::string_view body = is_lent ? joined.body.view : context_.arena->Copy(joined.body.view);
  return {Next::kCallsJoined, Next::Response{&joined.head, body}};
}

Next SplitCalls::Fail(const TextCalls& calls, AttemptFailure failure, std::string_view detail) {
  EndCalls(calls);
  attempts_.Disconnected();
  return FailedAttempt(attempts_, failure, detail);
}

void SplitCalls::EndCalls(const TextCalls& calls) {
  attempts_.latest().calls_run = false;
  if (calls.added_vectors()) {
    Fallback(attempts_).RenewRetries();
  }
}

}  // namespace aurora::exchange
