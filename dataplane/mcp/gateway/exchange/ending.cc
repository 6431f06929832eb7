// Timeouts, aborts, errors, and the end of an exchange.
#include <algorithm>

#include "dataplane/mcp/gateway/exchange/exchange.h"

namespace aurora::mcp {

Instant Exchange::Deadline() const {
  return std::min({deadline_, client().keepalive_at(), listen_end()});
}

// A request keeps the policy that admitted it in memory.
Instant Exchange::listen_end() const {
  return listens() && client().begun() ? started_ + Duration::Seconds(3600) : Instant::Never();
}

void Exchange::OnTick(Outbox& out) {
  if (cancelled_ && !answered_.has_value()) {
    CancelAtServer();
    Respond(200, ErrorText(message_.id(), ErrorCode::kGateway, "The call was cancelled."), model::Outcome::kCancelled,
            out);
  } else if (listen_end() != Instant::Never() && (draining() || context().now >= listen_end())) {
    // The client opens it again.
    Respond(200, modern_ ? ResultText(message_.id(), "{" + SubscriptionMeta() + R"(,"resultType":"complete"})") : "",
            model::Outcome::kSuccess, out);
  } else if (phase_ == Phase::kAwaitList) {
    Route(out);
  } else if (phase_ == Phase::kAwaitSession) {
    Connect(out);
  } else if (context().now >= deadline_) {
    OnTimeout(out);
  } else if (phase_ == Phase::kOwnStream) {
    TellChanges(out);
  } else if (context().now >= client().keepalive_at()) {
    client().KeepAlive(!client_blocked_, out);
  }
}

void Exchange::OnTimeout(Outbox& out) {
  if (call_.waiting() || response_filters_.waiting()) {
    Replied(0, "", out);
  } else if (phase_ == Phase::kReadBody) {
    client().CloseConnection();
    Reject(admission::ClientError(408, "request_timeout", "The body did not arrive in time."), out);
  } else if (phase_ == Phase::kAwaitLimits) {
    Reserve(out);
  } else if (phase_ == Phase::kAwaitResume && context().now < sent_at_ + server_->address.timeouts.total) {
    DialToResume(out);
  } else if (answered_.has_value()) {
    Respond(200, "", *answered_, out);
  } else if (client_blocked_) {
    out.close_client = true;
    ClientClosed(out);
  } else if (phase_ == Phase::kOwnStream) {
    Await(Phase::kOwnStream, context().options.keepalive_comment);
    client().Write(": keep-alive\n\n", out);
    TellChanges(out);
  } else {
    Fail("did not respond in time", model::Outcome::kTimeout, out);
  }
}

void Exchange::Replied(int status, std::string_view body, Outbox& out) {
  if (finished() || !(call_.waiting() || response_filters_.waiting())) {
    return;
  }
  call_ = {};
  if (phase_ == Phase::kAwaitHub) {
    Reserve(out);
  } else if (phase_ == Phase::kAsk) {
    OnRequestFiltered(filters_.OnReply(status, body, FilterInput(), *context().arena), out);
  } else {
    out.resume_upstream = !client_blocked_;
    OnResponseFiltered(response_filters_.OnReply(status, body), out);
    Pump(out);
  }
}

void Exchange::OnPolicyChanged(Outbox& out) {
  const Tool* const tool = listing_ == nullptr ? nullptr : listing_->Find(tool_);
  const bool decided = phase_ != Phase::kReadBody && phase_ != Phase::kAwaitList;
  bool allowed = named_ == nullptr || AccessNow(*named_) != Access::kNone;
  if (decided && is_call()) {
    allowed = MayUseNow(*server_, tool_, tool == nullptr ? "" : tool->sha256);
  } else if (counted_ && decided) {
    allowed = AccessNow(*server_) == Access::kAll;
  }
  if (!allowed) {
    Reject({{403, "tool_not_allowed", "This API key may no longer use this MCP server or tool.", ""},
            model::Outcome::kCancelled},
           out);
  } else if (phase_ == Phase::kOwnStream && context().now >= tell_at_) {
    // Each key that is written makes a snapshot, and comparing the list takes time.
    tell_at_ = context().now + Duration::Seconds(1);
    TellChanges(out);
  } else if (phase_ == Phase::kOwnStream) {
    deadline_ = std::min(deadline_, tell_at_);
  }
}

void Exchange::ClientClosed(Outbox& out) {
  if (modern_ && !finished()) {  // for a legacy client a lost connection is no cancellation
    CancelAtServer();
  }
  Finish(answered_.value_or(model::Outcome::kCancelled), out);
}

void Exchange::Cancel() {
  cancelled_ = true;
  Wake();
}

void Exchange::Fail(std::string_view what, model::Outcome outcome, Outbox& out) {
  const bool late = outcome == model::Outcome::kTimeout;
  const std::string_view message =
      context().arena->Join({"MCP server '", server_->name, "' ", what, what.ends_with('.') ? "" : "."});
  Reject({{late ? 504 : 502, late ? "mcp_server_timeout" : "mcp_server_error", message, ""}, outcome}, out);
}

// A model reads the result of a tool, and can do something else.
void Exchange::Block(const Rejection& rejection, Outbox& out) {
  if (!is_call() || !message_.is_request() || rejection.error.status != 400) {
    Reject(rejection, out);
    return;
  }
  CancelAtServer();
  usage().NoteError(rejection.error.message);
  Respond(200, ToolErrorText(message_.id(), rejection.error.message, modern_), rejection.outcome, out);
  usage().status = 400;
}

// Clients take another status than 200 for a failure of the transport, and some then give up their session. So it is
// used only where they must react to it.
void Exchange::Reject(const Rejection& rejection, Outbox& out) {
  if (answered_.has_value()) {
    Respond(200, "", *answered_, out);
    return;
  }
  const llm::ApiError& error = rejection.error;
  CancelAtServer();
  usage().NoteError(error.message);
  counted_ = counted_ || !admission().authenticated();  // a revoked key gets a row
  lines_ = rejection.headers;
  const bool for_transport =
      !message_.is_request() || error.status == 401 || error.status == 429 || error.status == 503;
  const std::string text = ErrorText(message_.id(), ErrorCode::kGateway, error.message,
                                     context().arena->Join({R"({"code":")", error.code, "\"}"}));
  Respond(for_transport ? error.status : 200, client().begun() && !message_.is_request() ? "" : text, rejection.outcome,
          out);
  usage().status = static_cast<uint16_t>(error.status);
}

void Exchange::RejectMessage(int status, ErrorCode code, std::string_view message, Outbox& out) {
  usage().NoteError(message);
  Respond(status, ErrorText(message_.id(), code, message), model::Outcome::kClientError, out);
}

void Exchange::Respond(int status, std::string_view text, model::Outcome outcome, Outbox& out) {
  if (!client().begun()) {
    const std::string_view kept = text.data() == event_.data.data() ? text : context().arena->Copy(text);
    client().Send(status, text.empty() ? "" : "application/json", Own(kept), lines_, out);
  } else {
    if (!text.empty()) {
      Write("", text, out);
    }
    client().End(out);
  }
  Finish(outcome, out);
}

void Exchange::Summarize(settlement::Ending& ending) {
  model::UsageRecord& record = usage();
  record.metered = record.metered && counted_;
  ending.executed = sent_ && status_ < 400;
  ending.usage_reported = true;
  ending.bills_request = ending.executed && (status_ != 0 || ending.outcome == model::Outcome::kCancelled);
  record.upstream_us = sent_ ? (context().now - sent_at_).micros() : 0;
  if (!counted_) {
    ending.catalog = nullptr;  // it has no price
    return;
  }
  filters_.Settle(record, status_ != 0);
  response_filters_.Settle(record);
}

void Exchange::OnSettled() {
  directory_.Leave(*this, call_name_);
  if (counted_ && tracer_.active()) {
    tracer_.SetMcpMethod(message_.method());
    tracer_.End(*context().recorder, record(), named_ == nullptr ? "/mcp" : "/mcp/{server}", age());
  }
}

}  // namespace aurora::mcp
