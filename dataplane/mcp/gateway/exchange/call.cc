// From the guardrails through the limits to the call at the server, and what follows from its events.
#include "dataplane/mcp/gateway/exchange/exchange.h"
#include "dataplane/mcp/gateway/exchange/ownership.h"
#include "dataplane/mcp/gateway/exchange/tool_ids.h"
#include "dataplane/mcp/gateway/protocol/texts.h"

namespace aurora::mcp {

admission::Demand Exchange::Demand() const {
  return admission::DemandOfToolCall(admission().catalog(), target_.server->address.name, record(),
                                     filters_.features().budget);
}

void Exchange::Guard(Outbox& out) {
  usage().provider = target_.server->address.name;
  usage().model = in_.is_call() ? target_.tool : in_.message.method();
  if (!target_.server->problem.empty()) {
    Fail(target_.server->problem, model::Outcome::kConnectError, out);
    return;
  }
  const Rejected unenforceable = CheckLateResults();
  if (const Rejected rejected = unenforceable ? unenforceable : VerifyId(in_, target_)) {
    Reject(*rejected, out);
    return;
  }
  if (const Message::Problem problem = VerifyHandles(in_, target_); !problem.text.empty()) {
    const bool in_band = in_.message.is_request() && problem.code == ErrorCode::kInvalidParams;
    RejectMessage(in_band ? 200 : 400, problem.code, problem.text, out);
    return;
  }
  if (context().steps == nullptr) {
    Reserve(out);
    return;
  }
  if (DetourForFilters(/*suspected_since=*/Instant::Never(), out)) {
    return;
  }
  texts_ = TextsOf(in_.message);
  admission().ApplyWorkflow(in_.FilterInput(target_, texts_), filters_.policy(), usage());
  if (target_.counted && admission().has_limits() && filters_.sees_request()) {
    if (const Rejected rejected = admission().Precheck(Demand(), settlement().reservation(), usage())) {
      Reject(*rejected, out);
      return;
    }
  }
  OnRequestFiltered(filters_.Continue(in_.FilterInput(target_, texts_), *context().arena), out);
}

// A resumed stream and a task deliver the result of a call without the name of its tool.
admission::Rejected Exchange::CheckLateResults() const {
  const bool late = !target_.bridged && (!in_.headers.last_event.empty() || in_.message.method().starts_with("tasks/"));
  if (!(late || (in_.message.is_request() && NamesTask(in_.message))) || !in_.HasGuardrailsByTool(target_)) {
    return std::nullopt;
  }
  return admission::Forbidden("workflow_not_enforceable",
                              "A tool of this MCP server has guardrails of its own, which cannot be applied to a "
                              "resumed stream or to a task.");
}

void Exchange::OnRequestFiltered(exchange::RequestFilters::Result filtered, Outbox& out) {
  while (filtered.verdict == steps::Verdict::kReplace) {
    texts_ = std::string(filtered.text);
    target_.texts_changed = true;
    filtered = filters_.Continue(in_.FilterInput(target_, texts_), *context().arena);
  }
  if (filtered.verdict == steps::Verdict::kAsk) {
    Ask(Phase::kAsk, std::move(*filtered.question), out);
    return;
  }
  if (filtered.verdict == steps::Verdict::kBlock) {
    if (!filtered.retryable || !DetourForFilters(/*suspected_since=*/started_, out)) {
      Block(filtered.rejection, out);
    }
    return;
  }
  if (target_.texts_changed && may_detour()) {
    original_body_ = in_.body;
  }
  if (target_.texts_changed && !ApplyClientTexts(in_.message, in_.body, texts_)) {
    RejectMessage(400, ErrorCode::kInvalidParams, "The message is not valid after its guardrails changed it.", out);
    return;
  }
  Reserve(out);
}

void Exchange::Ask(Phase phase, steps::Question question, Outbox& out) {
  Await(phase, question.timeout);
  question_ = {std::move(question), admission().snapshot(), context().now};
  out.ask = question_.Share();
}

void Exchange::Reserve(Outbox& out) {
  admission::Reservation& reservation = settlement().reservation();
  if (target_.counted && admission().has_limits()) {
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
  if (target_.bridged && call_name_.empty() && !in_.modern) {
    call_name_ = in_.CallName(in_.message.id());
    directory_.AddCall(call_name_, *this);
  }
  if (target_.bridged && !target_.listing->modern) {
    const Directory::SessionEntry entry = directory_.OpenSession(target_.server, in_.SessionPurpose());
    if (entry.running) {
      Await(Phase::kAwaitSession, kDialogueTimeMax);
      directory_.Await(*this);
      return;
    }
    if (!entry.problem.empty()) {
      directory_.Doubt(*target_.server);
      Fail(entry.problem, model::Outcome::kConnectError, out);
      return;
    }
    target_.session = entry.session;
  }
  if (target_.counted) {
    ++usage().attempts;
    if (tracer_.active()) {
      tracer_.BeginAttempt(target_.server->address, nullptr, target_.tool, age(), context().rng);
    }
  }
  phase_ = Phase::kCall;
  deadline_ = Instant::Never();
  call_.emplace(ServerCall::Deps{in_, target_, filters_, directory_, client(), usage(), tracer_}, !reopened_, out);
}

// The server has executed nothing, so the message is sent once more when a snapshot brings another token.
void Exchange::AwaitToken(Outbox& out) {
  constexpr Duration kWaitMax = Duration::Seconds(3);
  const std::shared_ptr<const Servers>& servers = context().snapshot->catalog->mcp;
  const Server& old = *target_.server;
  const Server* const now = servers == nullptr ? nullptr : servers->Find(old.name);
  const bool same = now != nullptr && now->identity == old.identity && now->problem.empty();
  if (same && now->address.credentials.front().header_lines != old.address.credentials.front().header_lines) {
    target_.server = ServerPtr(servers, now);
    Connect(out);
  } else if (same && context().now < *token_rejected_at_ + kWaitMax) {
    (void)now->ReportRejectedToken();  // another change of policy may have replaced the object that has the report
    Await(Phase::kAwaitToken, Duration::Millis(50));
  } else {
    Fail("rejects this gateway's credential (status 401)", model::Outcome::kServerError, out);
  }
}

void Exchange::UpstreamReady(bool reused, Outbox& out) {
  if (calls()) {
    Follow(call_->OnConnected(reused, out), out);
  }
}

void Exchange::UpstreamFailed(exchange::UpstreamFailure /*failure*/, std::string_view detail, Outbox& out) {
  if (calls() && out.dial == nullptr) {
    Follow(call_->OnFailure(detail, out), out);
  }
}

void Exchange::ResponseHead(const http::Head& head, Outbox& out) {
  if (calls()) {
    Follow(call_->OnHead(head, out), out);
  }
}

void Exchange::ResponseBody(std::string_view bytes, Outbox& out) {
  if (!calls() || !call_->takes_body()) {
    return;
  }
  const size_t held = call_->Append(bytes);
  const size_t both = held + in_.body.size();
  if (held > kMessageBytesMax) {
    Fail("sent a message of more than 8 MiB", model::Outcome::kServerError, out);
  } else if (const Rejected rejected = HoldMemory(both > memory::kUncountedBytes ? kMessageCopies * both : 0)) {
    Reject(*rejected, out);
  } else {
    Follow(call_->Pump(out), out);
  }
}

void Exchange::ResponseEnd(bool reusable, Outbox& out) {
  if (calls()) {
    Follow(call_->OnEnd(reusable, out), out);
  }
}

void Exchange::SetClientBlocked(bool blocked, Outbox& out) {
  client().set_blocked(blocked);
  if (calls()) {
    call_->OnBackpressure(out);
  }
}

void Exchange::Follow(const ServerCall::Next& next, Outbox& out) {
  using Next = ServerCall::Next;
  switch (next.kind) {
    case Next::kContinue:
      break;
    case Next::kRespond:
      lines_ = call_->headers();
      Respond(next.status, next.message, next.outcome, out);
      break;
    case Next::kErrorStatus: {
      const std::string message =
          "MCP server '" + target_.server->name + "' responded with status " + std::to_string(next.status) + ".";
      usage().NoteError(message);
      lines_ = call_->headers();
      RespondOwn(next.status, ErrorText(in_.message.id(), ErrorCode::kGateway, message), model::OutcomeOf(next.status),
                 out);
      break;
    }
    case Next::kReject:
      Reject(next.rejection, out);
      break;
    case Next::kNewToken:
      if (std::exchange(token_rejected_at_, context().now).has_value()) {
        Reject(next.rejection, out);
        break;
      }
      call_.reset();
      out.close_upstream = true;
      Await(Phase::kAwaitToken, Duration::Millis(1));
      break;
    case Next::kBlock:
      lines_ = call_->headers();
      Block(next.rejection, out);
      break;
    case Next::kDropClient:
      out.close_client = true;
      ClientClosed(out);
      break;
    case Next::kRedial:
    case Next::kNewSession:
      reopened_ = reopened_ || next.kind == Next::kNewSession;
      call_.reset();
      Connect(out);
      out.fresh_connection = next.kind == Next::kRedial;
      break;
  }
}

}  // namespace aurora::mcp
