// Timeouts, aborts, and the end of an exchange.
#include <algorithm>

#include "dataplane/proxy/exchange/coordinator.h"

namespace aurora::exchange {

Instant Exchange::Coordinator::NextDeadline() const {
  return running() ? std::min({phase_deadline(), total_deadline(), client_.keepalive_at()}) : Instant::Never();
}

void Exchange::Coordinator::OnTick(Outbox& out) {
  if (context_.now >= std::min(phase_deadline(), total_deadline())) {
    OnTimeout(out);
  } else if (running() && context_.now >= client_.keepalive_at()) {
    client_.KeepAlive(relay_.takes_comment(), out);
  }
}

void Exchange::Coordinator::OnTimeout(Outbox& out) {
  switch (phase_) {
    case Phase::kIdle:
    case Phase::kHandedOver:
    case Phase::kFinished:
      return;
    case Phase::kReadBody:
      StopReading();
      Reject(admission::ClientError(408, "request_timeout", "The body did not arrive in time."), out);
      return;
    case Phase::kAwaitMemory:
      ContinueBody(out);
      return;
    case Phase::kOffload:
    case Phase::kAsk:
    case Phase::kAwaitHub:
    case Phase::kReport:
      OnReplied(0, "", out);
      return;
    case Phase::kFetch:
      out.drop_calls = true;
      OnCallsDone(out);
      return;
    case Phase::kCalls:
      out.drop_calls = true;
      AttemptFailed(AttemptFailure::kFirstByteTimeout, "", out);
      return;
    case Phase::kDial:
    case Phase::kAwaitHead:
    case Phase::kPreview:
      out.close_upstream = true;
      AttemptFailed(phase_ == Phase::kDial ? AttemptFailure::kConnectTimeout : AttemptFailure::kFirstByteTimeout, "",
                    out);
      return;
    case Phase::kDiscard:
      out.close_upstream = true;
      ScheduleRetry(out);
      return;
    case Phase::kBackoff:
      if (context_.now >= total_deadline()) {
        GiveUp(AttemptFailure::kFirstByteTimeout, "", out);
      } else {
        StartAttempt(out);
      }
      return;
    case Phase::kRelay:
      OnRelayTimeout(out);
      return;
    case Phase::kSwallow:
      Hangup(out);
      return;
  }
}

void Exchange::Coordinator::OnRelayTimeout(Outbox& out) {
  const bool time_left = context_.now < total_deadline();
  if (filters_.waiting() && time_left) {
    OnReplied(0, "", out);
  } else if (relay_.has_last_event() && !relay_.client_blocked()) {
    attempts_.Drop(out);
    OnRelayed(relay_.OnEnd(out), out);
  } else if (relay_.undecided()) {
    StreamFailedEarly(AttemptFailure::kFirstByteTimeout, attempts_.ErrorOf(AttemptFailure::kFirstByteTimeout, ""), out);
  } else if (relay_.client_blocked() && time_left) {
    Hangup(out);
  } else if (!client_.begun()) {
    GiveUp(AttemptFailure::kFirstByteTimeout, "", out);
  } else {
    const std::string_view message = context_.arena->Join({"Provider '", attempts_.provider()->name,
                                                           "' stopped "
                                                           "sending data."});
    Interrupt({{504, "provider_timeout", message, ""}, model::Outcome::kTimeout}, out);
  }
}

void Exchange::Coordinator::OnRequestError(const llm::ApiError& error, Outbox& out) {
  if (phase_ == Phase::kFinished) {
    return;
  }
  if (phase_ == Phase::kIdle) {
    settlement_.Begin();
  }
  StopReading();  // the following bytes cannot be trusted to be a request
  if (!client_.begun()) {
    Reject({error}, out);
    return;
  }
  attempts_.Drop(out);
  out.close_client = true;
  Finish(phase_ == Phase::kSwallow ? record().outcome : model::Outcome::kClientError, out);
}

void Exchange::Coordinator::OnClientClosed(Outbox& out) {
  if (phase_ != Phase::kFinished && phase_ != Phase::kIdle) {
    attempts_.Drop(out);
    Finish(phase_ == Phase::kSwallow ? record().outcome : model::Outcome::kCancelled, out);
  }
}

void Exchange::Coordinator::OnPolicyChanged(const model::Snapshot& latest, Outbox& out) {
  if (!admission_.authenticated() || phase_ == Phase::kFinished || phase_ == Phase::kSwallow ||
      !context_.options.revoke_running_streams) {
    return;
  }
  const model::Provider* const provider = attempts_.provider();
  const policy::Target target{provider == nullptr ? std::string_view() : provider->name, record().model.view(),
                              request_.model()};
  if (const Rejected rejected = admission_.Recheck(latest, provider == nullptr ? nullptr : &target)) {
    Interrupt(*rejected, out);
  }
}

void Exchange::Coordinator::OnShutDown(Outbox& out) {
  if (!running()) {
    return;
  }
  StopReading();
  if (phase_ == Phase::kSwallow) {
    Hangup(out);
    return;
  }
  Interrupt(
      {{503, "shutting_down", "This node is shutting down.", ""}, model::Outcome::kCancelled, admission::kRetrySoon},
      out);
}

void Exchange::Coordinator::StopReading() {
  request_.End();
  client_.CloseConnection();
}

// Closes the connection of a client that stalls.
void Exchange::Coordinator::Hangup(Outbox& out) {
  out.close_client = true;
  OnClientClosed(out);
}

// No further attempt follows.
void Exchange::Coordinator::GiveUp(AttemptFailure failure, std::string_view detail, Outbox& out) {
  if (attempts_.ForbidsClientRetry(failure)) {
    client_.ForbidRetry();
  }
  Reject(attempts_.ErrorOf(failure, detail), out);
}

// Ends a request of which the client has received no provider's response.
void Exchange::Coordinator::Reject(const Rejection& rejection, Outbox& out) {
  if (client_.provisional()) {
    record().status = static_cast<uint16_t>(rejection.error.status);
    Interrupt(rejection, out);
    return;
  }
  record().NoteError(rejection.error.message);
  if (!request_.skippable()) {
    client_.CloseConnection();
  }
  client_.SendError(rejection.error, rejection.headers, out);
  Responded(rejection.outcome, out);
}

// Ends a request in any phase. If the client has headers already, the error follows what it has received.
void Exchange::Coordinator::Interrupt(const Rejection& rejection, Outbox& out) {
  if (!client_.begun()) {
    Reject(rejection, out);
    return;
  }
  attempts_.Drop(out);
  if (relay_.Break(rejection.error, out)) {
    Finish(rejection.outcome, out);
  } else {
    OnRelayed({ResponseRelay::Result::kComplete}, out);
  }
}

// A successful response of this node. Its body is JSON, or empty.
void Exchange::Coordinator::Respond(int status, std::string_view body, std::string_view headers, Outbox& out,
                                    std::string_view content_type) {
  if (!request_.skippable()) {
    client_.CloseConnection();
  }
  client_.Send(status, body.empty() ? "" : content_type, body, headers, out);
  Responded(model::Outcome::kSuccess, out);
}

// This node has written a response of its own. A client that is still sending sees it only if the rest of its request
// is read; otherwise it would get a reset.
void Exchange::Coordinator::Responded(model::Outcome outcome, Outbox& out) {
  attempts_.Drop(out);
  if (request_.expects_more()) {
    out.resume_client = out.resume_client || phase_ == Phase::kAwaitMemory;
    request_.Release(false);
    lease_.Release();
    record().outcome = outcome;
    Await(Phase::kSwallow, Duration::Seconds(2));
    return;
  }
  out.close_client = out.close_client || !client_.keeps_connection();
  Finish(outcome, out);
}

void Exchange::Coordinator::Finish(model::Outcome outcome, Outbox& out) {
  const bool in_flight = phase_ == Phase::kAwaitHead || phase_ == Phase::kCalls;
  const bool executed = phase_ == Phase::kRelay     ? relay_.accepted()
                        : phase_ == Phase::kPreview ? preview_.accepted()
                                                    : in_flight && outcome == model::Outcome::kCancelled;
  const bool usage_reported = relay_.FinishUsage();
  const bool paid_elsewhere = cache_.hit() || (objects_ != nullptr && objects_->defers_usage());
  phase_ = Phase::kFinished;
  attempts_.Summarize(record());
  settlement_.Settle({.outcome = outcome,
                      .catalog = admission_.authenticated() ? &admission_.catalog() : nullptr,
                      .model = attempts_.model(),
                      .metering = paid_elsewhere ? routes::Metering::kFree : request_.metering(),
                      .executed = executed,
                      .usage_reported = usage_reported,
                      .unreported_output = relay_.unreported_output(),
                      .repeats_usage = paid_elsewhere || request_.reads_stored_object(),
                      .streamed_output = relay_.streamed_output(),
                      .discarded = relay_.unusable()});
  filters_.Settle(record());
  if (cache_.active()) [[unlikely]] {
    cache_.Store(context_, request_.route(), record(), filters_.translation(), client_);
  }
  if (tracer_.active()) [[unlikely]] {
    tracer_.End(*context_.recorder, record(), request_.has_route() ? request_.route().path : "", request_.age());
  }
  out.finished = true;
}

}  // namespace aurora::exchange
