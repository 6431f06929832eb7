// From the guardrails through the limits to the server.
#include "dataplane/base/types/price.h"
#include "dataplane/mcp/gateway/exchange/bridge.h"
#include "dataplane/mcp/gateway/exchange/exchange.h"
#include "dataplane/mcp/gateway/protocol/texts.h"
#include "dataplane/proxy/exchange/gate.h"

namespace aurora::mcp {

steps::Request Exchange::FilterInput() const {
  return {.body = texts_,
          .model = tool_,
          .route = &route(),
          .key = &admission().key(),
          .provider = server_->address.name,
          .model_there = tool_,
          .offloads = context().options.offloads};
}

admission::Demand Exchange::Demand() const {
  const std::string_view name = record().model.view();
  const bool priced = model::FindPrice(admission().catalog().prices, server_->address.name, name,
                                       record().started_unix_us / 1'000'000) != nullptr;
  return {.target = {},
          .model = name,
          .metering = priced ? routes::Metering::kEstimated : routes::Metering::kFree,
          .budgets = filters_.features().budget,
          .server = server_->address.name};
}

void Exchange::Guard(Outbox& out) {
  usage().provider = server_->address.name;
  usage().model = is_call() ? tool_ : message_.method();
  if (!server_->problem.empty()) {
    Fail(server_->problem, model::Outcome::kConnectError, out);
    return;
  }
  if (context().steps == nullptr) {
    Reserve(out);
    return;
  }
  if (const Rejected rejected = CheckLateResults()) {
    Reject(*rejected, out);
    return;
  }
  texts_ = TextsOf(message_);
  admission().ApplyWorkflow(FilterInput(), filters_.policy(), usage());
  if (counted_ && admission().has_limits() && filters_.sees_request()) {
    if (const Rejected rejected = admission().Precheck(Demand(), settlement().reservation(), usage())) {
      Reject(*rejected, out);
      return;
    }
  }
  OnRequestFiltered(filters_.Continue(FilterInput(), *context().arena), out);
}

bool Exchange::HasGuardrailsByTool() const {
  steps::Request input = FilterInput();
  input.model = input.model_there = "";
  return context().steps != nullptr && !context().steps->ModelsWithOtherGuardrails(input, *context().snapshot).empty();
}

// A resumed stream and a task deliver the result of a call without the name of its tool.
admission::Rejected Exchange::CheckLateResults() const {
  const bool late = !bridged_ && (!headers_.last_event.empty() || message_.method().starts_with("tasks/"));
  if (!late || !HasGuardrailsByTool()) {
    return std::nullopt;
  }
  return admission::Forbidden("workflow_not_enforceable",
                              "A tool of this MCP server has guardrails of its own, which cannot be applied to a "
                              "resumed stream or to a task.");
}

void Exchange::OnRequestFiltered(exchange::RequestFilters::Result filtered, Outbox& out) {
  while (filtered.verdict == steps::Verdict::kReplace) {
    texts_ = std::string(filtered.text);
    texts_changed_ = true;
    filtered = filters_.Continue(FilterInput(), *context().arena);
  }
  if (filtered.verdict == steps::Verdict::kAsk) {
    Ask(Phase::kAsk, std::move(*filtered.question), out);
    return;
  }
  if (filtered.verdict == steps::Verdict::kBlock) {
    Block(filtered.rejection, out);
    return;
  }
  if (texts_changed_) {
    body_ = WithTexts(message_, texts_);
    if (!message_.Parse(body_).text.empty()) {
      RejectMessage(400, ErrorCode::kInvalidParams, "The message is not valid after its guardrails changed it.", out);
      return;
    }
  }
  Reserve(out);
}

void Exchange::Ask(Phase phase, steps::Question question, Outbox& out) {
  Await(phase, question.timeout);
  call_ = {std::move(question), admission().snapshot(), context().now};
  out.ask = call_.Share();
}

void Exchange::Reserve(Outbox& out) {
  admission::Reservation& reservation = settlement().reservation();
  if (counted_ && admission().has_limits()) {
    if (const Rejected rejected = admission().Reserve(Demand(), reservation, usage())) {
      Reject(*rejected, out);
      return;
    }
  }
  if (!reservation.held() || reservation.granted()) {
    Connect(out);
  } else if (reservation.awaits_hub()) {
    Ask(Phase::kAwaitHub, reservation.AwaitHub(), out);
  } else {
    Await(Phase::kAwaitLimits, admission::Admission::kReserveAgain);
  }
}

void Exchange::Connect(Outbox& out) {
  if (bridged_ && call_name_.empty() && !modern_) {
    call_name_ = CallName(message_.id());
    directory_.AddCall(call_name_, *this);
  }
  if (bridged_ && !listing_->modern) {
    const Directory::SessionEntry entry = directory_.OpenSession(server_, SessionPurpose());
    if (entry.running) {
      Await(Phase::kAwaitSession, kDialogueTimeMax);
      directory_.Await(*this);
      return;
    }
    if (!entry.problem.empty()) {
      directory_.Doubt(*server_);
      Fail(entry.problem, model::Outcome::kConnectError, out);
      return;
    }
    session_ = entry.session;
  }
  if (counted_) {
    ++usage().attempts;
    if (tracer_.active()) {
      tracer_.BeginAttempt(server_->address, nullptr, tool_, age(), context().rng);
    }
  }
  Await(Phase::kDial, server_->address.timeouts.total);  // the connection has a time limit of its own
  out.dial = &server_->address;
}

ServerHeaders Exchange::HeadersOfSession() const {
  if (bridged_ && listing_->modern) {
    return {.version = kModernVersion};
  }
  return {.version = bridged_ ? session_.version : headers_.version, .session = session_.id};
}

void Exchange::UpstreamReady(bool reused, Outbox& out) {
  reused_ = reused;
  if (resumed_) {
    SendResume(out);
    return;
  }
  if (context().gate != nullptr && !context().gate->Look().open) {
    Reject({{503, "no_active_node", "This node is no longer the active one.", ""},
            model::Outcome::kServerError,
            "Retry-After: 1\r\nx-aurora-not-executed: 1\r\n"},
           out);
    return;
  }
  ServerHeaders headers = HeadersOfSession();
  std::string lines = tracer_.active() && counted_ && tracer_.sends_own_context() ? OwnTraceLines() : headers_.trace;
  std::string name;
  const bool modern_server = bridged_ ? listing_->modern : headers_.method.has_value();
  if (modern_server) {
    headers.method = message_.method();
    name =
        bridged_ || texts_changed_ ? EncodeHeaderValue(bridged_ ? tool_ : message_.name()) : headers_.name.value_or("");
    headers.name = name;
  }
  if (!bridged_ && !texts_changed_) {
    lines += headers_.params;
  } else if (const Tool* const tool = listing_ == nullptr ? nullptr : listing_->Find(tool_); tool && modern_server) {
    AppendParamHeaders(*tool, message_.payload()["arguments"], lines);
  }
  if (bridged_) {
    own_id_ = std::to_string(directory_.NextId());
    bridged_body_ = BridgeCall(message_, own_id_, tool_, modern_server);
  } else {
    headers.http_method = method_;
    headers.accept = headers_.accept;
    if (!headers_.last_event.empty() && !session_.id.empty()) {  // without a session it could be another caller's
      http::AppendHeader(lines, "Last-Event-ID", headers_.last_event);
    }
  }
  headers.lines = lines;
  const std::string_view body = bridged_ ? bridged_body_ : body_;
  std::string head;
  head.reserve(512);
  AppendServerHead(*server_, headers, body.size(), head);
  out.upstream.Add(context().arena->Copy(head));
  out.upstream.Add(body);
  sent_ = true;
  sent_at_ = context().now;
  Await(Phase::kAwaitHead, server_->address.timeouts.first_byte);
}

std::string Exchange::OwnTraceLines() const {
  constexpr size_t kLinesMax = 1024;
  http::Buffer lines(std::span<char>(context().arena->Allocate(kLinesMax), kLinesMax));
  tracer_.AppendContext(lines);
  return std::string(lines.view());
}

// For a modern server, closing the connection says it.
void Exchange::CancelAtServer() {
  if (sent_ && server_is_legacy() && !answered_.has_value() && !reader_.ended() && message_.is_request() &&
      message_.method() != kInitialize) {
    const std::string params = R"({"requestId":)" + (bridged_ ? own_id_ : std::string(message_.id())) + "}";
    directory_.Notify(server_, HeadersOfSession(), RequestText("", kCancelled, params));
  }
}

}  // namespace aurora::mcp
