#include "dataplane/proxy/exchange/state/waiting.h"

#include <array>

namespace aurora::exchange {

std::string_view Waiting::Name() const {
  static constexpr auto kNames =
      std::to_array<std::string_view>({"idle", "read_body", "await_memory", "question", "dial", "await_head", "preview",
                                       "discard", "backoff", "relay", "handed_over", "swallow", "finished"});
  static_assert(static_cast<size_t>(Phase::kFinished) + 1 == kNames.size());
  if (const OpenQuestion* const open = question_.get(); open != nullptr) {
    return open->topic;
  }
  return kNames[static_cast<size_t>(phase_)];
}

Next Waiting::Ask(std::string_view topic, const ClientSide& client, steps::Question question, Then then, Outbox& out) {
  const Instant now = client.context().now;
  const Instant deadline = now + question.timeout;
  question_ = std::make_unique<OpenQuestion>(
      OpenQuestion{{std::move(question), client.admission.snapshot(), now}, std::move(then), topic});
  out.ask = question_->call.Share();
  return Await(Phase::kQuestion, deadline);
}

Next Waiting::Offload(ClientSide& client, std::shared_ptr<steps::Job> job, std::function<Next(Outbox& out)> then,
                      Outbox& out) {
  constexpr Duration kOffloadTimeMax = Duration::Seconds(60);  // The jobs of one key wait for each other.

  job->input = client.request.Share();
  auto resume = [job, then = std::move(then)](int status, std::string_view /*body*/, Outbox& later) -> Next {
    if (status == 0) {
      return Unavailable("gateway_busy",
                         "This gateway could not process the body in time, because it is busy. Try again.");
    }
    job->input = nullptr;  // Now the request can be changed in place.
    return then(later);
  };
  return Ask("offload", client, {.timeout = kOffloadTimeMax, .job = std::move(job)}, std::move(resume), out);
}

Waiting::Then Waiting::TakeContinuation() {
  Then then = std::move(question_->then);
  question_.reset();
  phase_ = Phase::kReadBody;  // The stage sets another phase before it waits again.
  return then;
}

}  // namespace aurora::exchange
