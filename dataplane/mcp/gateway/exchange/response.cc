// From the server to the client.
#include <algorithm>
#include <array>

#include "absl/strings/ascii.h"
#include "dataplane/base/json/json_writer.h"
#include "dataplane/mcp/gateway/exchange/bridge.h"
#include "dataplane/mcp/gateway/exchange/exchange.h"
#include "dataplane/mcp/gateway/protocol/texts.h"

namespace aurora::mcp {
namespace {

// After the response, the rest of the stream is read only so that its connection can be used again.
constexpr Duration kStreamEndWithin = Duration::Millis(500);

bool IsBlank(std::string_view data) {
  return data.find_first_not_of(" \n") == std::string_view::npos;
}

// The specification asks for 404, but some servers send 400. An error that only mentions a session may be the tool's.
bool RejectsSession(int status, std::string_view body) {
  constexpr auto kPhrases = std::to_array<std::string_view>(
      {"session id", "session-id", "sessionid", "invalid session", "session not found", "server not initialized"});
  const std::string text = absl::AsciiStrToLower(std::string(status == 400 ? body.substr(0, 1024) : ""));
  return status == 404 ||
         std::ranges::any_of(kPhrases, [&text](std::string_view one) { return text.find(one) != std::string::npos; });
}

}  // namespace

void Exchange::UpstreamFailed(exchange::UpstreamFailure /*failure*/, std::string_view detail, Outbox& out) {
  if (finished() || out.dial != nullptr) {
    return;
  }
  if (answered_.has_value()) {
    Respond(200, "", *answered_, out);
  } else if (phase_ == Phase::kAwaitHead && reused_ && (resumed_ || !counted_)) {
    // The server closed an idle connection. Such a request does no harm if it arrives twice.
    resumed_ ? DialToResume(out) : Connect(out);
    out.fresh_connection = true;
  } else if (phase_ == Phase::kRelay && !response_filters_.waiting() && MayResume()) {
    AwaitResume();
  } else if (!RetryResume()) {
    directory_.Doubt(*server_);
    const std::string_view what =
        sent_ ? "closed the connection, and may have executed the request: " : "cannot be reached: ";
    Fail(context().arena->Join({what, detail}), sent_ ? model::Outcome::kServerError : model::Outcome::kConnectError,
         out);
  }
}

void Exchange::ResponseHead(const http::Head& head, Outbox& out) {
  if (resumed_) {
    OnResumeHead(head, out);
    return;
  }
  status_ = head.status;
  response_filters_.Begin(context(), filters_, admission().snapshot(), 200, nullptr);
  if (tracer_.active()) {
    tracer_.OnStatus(status_);
  }
  if (status_ >= 400 && status_ != 405) {
    directory_.Doubt(*server_);
  }
  // A 401 would make the client sign in again, which cannot help.
  if (status_ == 401 || status_ == 403 || status_ / 100 == 3 || status_ < 200 || !answer::IsIdentity(head)) {
    const std::string_view what =
        status_ >= 400 ? "rejects this gateway's credential" : "sent a redirect or a compressed response";
    Fail(context().arena->Join({what, " (status ", std::to_string(status_), ")"}), model::Outcome::kServerError, out);
    return;
  }
  lines_.clear();
  if (!bridged_) {
    if (const std::string_view id = head.Value(kSessionHeader); !id.empty()) {
      lines_ = id == session_.id ? "" : SessionLine(id);
    }
    for (const std::string_view name : {"Allow", "Retry-After"}) {
      if (const std::string_view value = head.Value(name); !value.empty()) {
        http::AppendHeader(lines_, name, value);
      }
    }
  }
  phase_ = Phase::kRelay;
  reader_ = exchange::EventReader(status_ == 200 && answer::IsEventStream(head));
  if (reader_.events()) {
    usage().stream = true;
    client().BeginStream("text/event-stream", lines_ + "X-Accel-Buffering: no\r\n", out);
    usage().status = 200;
    client().EnableKeepAlive(true);
  }
  WatchServer();
}

// Sets the deadline of the relay phase.
void Exchange::WatchServer() {
  if (response_filters_.waiting()) {
    return;  // it is that of the question
  }
  const model::Timeouts& timeouts = server_->address.timeouts;
  deadline_ = answered_.has_value() ? std::min(deadline_, context().now + kStreamEndWithin)
              : client_blocked_     ? context().now + context().options.body_timeout
              : listens()           ? Instant::Never()
                                    : std::min(context().now + timeouts.idle, sent_at_ + timeouts.total);
}

void Exchange::ResponseBody(std::string_view bytes, Outbox& out) {
  if (phase_ != Phase::kRelay || finished() || answered_.has_value()) {
    return;
  }
  reader_.Append(bytes);
  const size_t held = reader_.held_bytes();
  if (held > kMessageBytesMax) {
    Fail("sent a message of more than 8 MiB", model::Outcome::kServerError, out);
  } else if (const Rejected rejected =
                 HoldMemory(held + body_.size() > memory::kUncountedBytes ? 4 * (held + body_.size()) : 0)) {
    Reject(*rejected, out);
  } else {
    Pump(out);
  }
}

void Exchange::ResponseEnd(bool reusable, Outbox& out) {
  if (phase_ != Phase::kRelay || finished()) {
    return;
  }
  (reusable ? out.release_upstream : out.close_upstream) = true;
  reader_.End();
  Pump(out);
}

void Exchange::Pump(Outbox& out) {
  const auto ready = [this] { return phase_ == Phase::kRelay && !finished() && !response_filters_.waiting(); };
  while (ready() && !answered_.has_value() && reader_.Next(event_)) {
    TakeMessage(out);
  }
  if (ready() && reader_.ended()) {
    OnServerDone(out);
  } else if (ready()) {
    WatchServer();
  }
}

void Exchange::TakeMessage(Outbox& out) {
  NoteResumePoint();
  if (reader_.events() && IsBlank(event_.data)) {  // it only has an id, from which the client can resume
    if (!bridged_) {
      Write(event_.fields, "", out);
    }
    return;
  }
  if (ReopenSession(out)) {
    return;
  }
  if (const Message::Problem problem = reply_.Parse(event_.data); !problem.text.empty()) {
    if (status_ < 400 && status_ != 202 && method_ != http::Method::kDelete) {
      Fail(context().arena->Join({"sent a malformed message. ", problem.text}), model::Outcome::kServerError, out);
    }
    return;  // else the status says it
  }
  if (bridged_ && reply_.is_request()) {
    directory_.Notify(server_, HeadersOfSession(),
                      reply_.method() == "ping"
                          ? ResultText(reply_.id(), "{}")
                          : ErrorText(reply_.id(), ErrorCode::kMethodNotFound, "Method not found"));
    return;
  }
  const bool own = reply_.is_response() ? reply_.id() == own_id_ || !reader_.events() : BelongsToCall(reply_);
  if (bridged_ && !own) {
    return;
  }
  texts_ = response_filters_.sees(steps::ResponseFilter::kBody) ? TextsOf(reply_) : "";
  if (texts_.empty()) {
    Deliver(out);
  } else {
    OnResponseFiltered(response_filters_.OnBody(texts_, nullptr), out);
  }
}

void Exchange::OnResponseFiltered(exchange::Filtered filtered, Outbox& out) {
  if (filtered.kind == exchange::Filtered::kWaiting) {
    deadline_ = response_filters_.call().deadline();
    out.ask = response_filters_.call().Share();
    out.pause_upstream = true;
    out.resume_upstream = false;
    return;
  }
  if (filtered.kind == exchange::Filtered::kBlocked) {
    Block(response_filters_.rejection(), out);
    return;
  }
  if (filtered.output.bytes() != texts_) {
    event_.data = WithTexts(reply_, filtered.output.bytes());
    if (!reply_.Parse(event_.data).text.empty()) {
      Fail("sent a message that is not valid after its guardrails changed it", model::Outcome::kServerError, out);
      return;
    }
  }
  Deliver(out);
}

void Exchange::Deliver(Outbox& out) {
  // The ids are not compared, because a server may write the same one with other escapes.
  const bool last = reply_.is_response() && method_ != http::Method::kGet;
  std::string changed;
  if (bridged_ && last) {
    changed = BridgeResponse(reply_, message_.id(), modern_);
  } else if (reply_.is_response()) {
    changed = PrivateResult();
  }
  const std::string_view text = changed.empty() ? event_.data : changed;
  if (!last && !reader_.events()) {
    return;
  }
  model::Outcome outcome = model::OutcomeOf(status_);
  if (last && (reply_.is_error() || reply_.payload()["isError"].is_true())) {
    // The server's own words could hold the user's data.
    usage().NoteError(reply_.is_error() ? "The server returned error " + std::string(reply_.payload()["code"].raw())
                                        : "The tool's result has isError.");
    outcome = status_ < 400 ? model::Outcome::kServerError : outcome;
  }
  if (reader_.events()) {
    Write(bridged_ ? "" : event_.fields, text, out);
    answered_ = last ? std::optional(outcome) : std::nullopt;
  } else {
    Respond(bridged_ ? 200 : status_, text, outcome, out);
  }
}

// A result without the tools that the caller may not use, and not for a cache that others share. "": it is so already.
std::string Exchange::PrivateResult() {
  const Json result = reply_.payload();
  if (!result["tools"].is_array() && result["cacheScope"].text() != "public") {
    return "";
  }
  std::string payload;
  dialect::JsonWriter writer(payload);
  writer.Object();
  for (const Json member : result) {
    if (member.name() != "tools" || !member.is_array()) {
      writer.Raw(member.name(), member.name() == "cacheScope" ? R"("private")" : member.raw());
      continue;
    }
    writer.Array("tools");
    for (const Json definition : member) {
      const std::optional<Tool> tool = ReadTool(definition);
      if (tool.has_value() && MayUseNow(*server_, tool->name, tool->sha256)) {
        writer.Raw(definition.raw());
      } else if (tool.has_value() && !IsApproved(*server_, tool->name, tool->sha256)) {
        directory_.Doubt(*server_);  // its list may still have the approved definition
      }
    }
    writer.EndArray();
  }
  writer.EndObject();
  return WithPayload(reply_, payload);
}

// True: the server no longer knows this node's session and has executed nothing, so the call is sent once more.
bool Exchange::ReopenSession(Outbox& out) {
  if (!bridged_ || session_.id.empty() || !reader_.ended() || !RejectsSession(status_, event_.data)) {
    return false;
  }
  directory_.ForgetSession(*server_, SessionPurpose(), session_);
  if (std::exchange(reopened_, true)) {
    return false;
  }
  sent_ = false;
  status_ = 0;
  reader_ = exchange::EventReader();
  Connect(out);
  return true;
}

void Exchange::OnServerDone(Outbox& out) {
  if (answered_.has_value()) {
    Respond(200, "", *answered_, out);
  } else if (ReopenSession(out)) {
    return;
  } else if (MayResume()) {
    OnEarlyEnd(out);
  } else if (bridged_ || (message_.is_request() && last_event_id_.empty() && !listens() && status_ < 400)) {
    Fail("sent no result (status " + std::to_string(status_) + ")", model::Outcome::kServerError, out);
  } else if (status_ >= 400) {
    const std::string message =
        "MCP server '" + server_->name + "' responded with status " + std::to_string(status_) + ".";
    usage().NoteError(message);
    Respond(status_, ErrorText(message_.id(), ErrorCode::kGateway, message), model::OutcomeOf(status_), out);
  } else {  // if the stream has ended early, the request has no usage row, and its client resumes it
    Respond(status_, "", model::Outcome::kSuccess, out);
  }
}

void Exchange::Write(std::string_view fields, std::string_view data, Outbox& out) {
  client().Write(Own(context().arena->Copy(exchange::EventText(fields.empty() ? "event: message\n" : fields, data))),
                 out);
}

void Exchange::ClientBlocked(Outbox& out) {
  client_blocked_ = true;
  out.pause_upstream = true;
  if (phase_ == Phase::kRelay) {
    WatchServer();
  }
}

void Exchange::ClientDrained(Outbox& out) {
  client_blocked_ = false;
  out.resume_upstream = !response_filters_.waiting();
  if (phase_ == Phase::kRelay) {
    WatchServer();
  }
}

}  // namespace aurora::mcp
