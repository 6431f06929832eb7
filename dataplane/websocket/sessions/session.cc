#include "dataplane/websocket/sessions/session.h"

#include <algorithm>
#include <array>
#include <utility>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/proxy/exchange/drain_notice.h"
#include "dataplane/websocket/codec/handshake.h"
#include "shared/base/utf8.h"

namespace aurora::websocket {
namespace {

// Clients do not reconnect after 1008.
uint16_t CloseCodeOf(const llm::ApiError& error) {
  if (error.code == "shutting_down" || error.code == "no_active_node") {
    return kServiceRestart;
  }
  if (error.status == 413) {
    return kMessageTooBig;
  }
  if (error.status == 503 || error.code == "body_memory_exceeded") {
    return kTryAgainLater;
  }
  return error.status < 500 ? kPolicyViolation : kInternalError;
}

// Whether a provider's parser finds the same members as this node's.
bool HasUnambiguousMembers(Json event) {
  constexpr size_t kMembersMax = 96;
  std::array<std::string_view, kMembersMax> seen;
  size_t count = 0;
  for (const Json member : event) {
    const std::string_view name = member.name();
    const bool plain = std::ranges::all_of(name, [](char c) { return c > ' ' && c != '\\' && c <= '~'; });
    const auto same = [name](std::string_view other) { return http::EqualsIgnoreCase(name, other); };
    if (count == kMembersMax || !plain || std::any_of(seen.begin(), seen.begin() + count, same)) {
      return false;
    }
    seen[count++] = name;
  }
  return true;
}

}  // namespace

Session::Session(Deps deps, Sessions& sessions)
    : Handler(std::move(deps)), sessions_(sessions), peer_(true, sessions.options.message_bytes_max) {}

Rejected Session::ReadHandshake(const http::Head& head) {
  if (const std::string_view problem = CheckHandshake(head); !problem.empty()) {
    return Rejection{{400, "invalid_handshake", problem, ""}, model::Outcome::kClientError, kVersionLine};
  }
  counted_ = true;
  if (options().count(1) > options().sessions_max) {
    return Rejection{{503, "too_many_sessions",
                      "This node has as many WebSocket sessions as server.limits.websocket_sessions_max allows.", ""},
                     model::Outcome::kServerError,
                     admission::kRetryElsewhere};
  }
  accept_lines_ = AcceptLines(head);
  return std::nullopt;
}

void Session::Accept(std::string_view lines, Outbox& out) {
  http::AppendHeader(accept_lines_, "X-Request-ID", record().request_id.view());
  client().WriteUnframed(Own(context().arena->Join({accept_lines_, lines, "\r\n"})), out);
  std::string().swap(accept_lines_);
  usage().status = 101;
  open_ = true;
  ends_at_ = context().now + sessions_.options.lifetime;
  peer_.Heard(context().now);
}

void Session::RequestBody(std::string_view bytes, Outbox& out) {
  usage().request_bytes += bytes.size();
  peer_.Receive(bytes, context().now);
  ReadClient(out);
}

void Session::ReadClient(Outbox& out) {
  for (bool more = true; more && reads();) {
    const Decoder& decoder = peer_.decoder();
    switch (peer_.Next(*context().arena)) {
      case Decoder::Event::kNeedMore:
        more = false;
        break;
      case Decoder::Event::kText:
        OnText(decoder.payload(), out);
        break;
      case Decoder::Event::kBinary:
        Close(kUnsupportedData, "events are JSON in text messages", out);
        break;
      case Decoder::Event::kPing:
        SendFrame(Opcode::kPong, Own(decoder.payload()), out);
        break;
      case Decoder::Event::kPong:
        if (decoder.payload() == exchange::kDrainNotice) {
          CloseAfterResponse();
        }
        break;
      case Decoder::Event::kClose:
      case Decoder::Event::kError:
        Close(decoder.code(), Own(decoder.payload()), out);
        break;
    }
  }
  peer_.Keep();
  if (!finished() && FitMemory(out)) {
    out.resume_client = reads();
    out.pause_client = !reads();
  }
}

bool Session::FitMemory(Outbox& out) {
  // The budget for bodies grants anything to a request that is alone.
  constexpr uint64_t kBodiesMax = 8;
  const uint64_t bytes = HeldBytes();
  // A message is collected in a string that grows, and copied once on its way.
  const Rejected rejected =
      bytes > kBodiesMax * std::max<uint64_t>(context().options.body_bytes_max, options().message_bytes_max)
          ? admission::ClientError(413, "request_too_large",
                                   "The conversations and waiting turns of a session may have at most 8 times "
                                   "server.limits.body_max_bytes.")
          : HoldMemory(3 * peer_.held_bytes() + bytes);
  if (rejected) {
    Reject(*rejected, out);
  }
  return !rejected;
}

Json Session::ParseEvent(std::string_view text) {
  sessions_.tree.Trim();
  return sessions_.tree.Parse(text) ? sessions_.tree.root() : Json();
}

bool Session::CheckEvent(Json event, Outbox& out) {
  const Json type = event["type"];
  if (type.is_string() && !type.escaped() && HasUnambiguousMembers(event)) {
    return true;
  }
  SendError({400, "invalid_event", "An event is a JSON object with a type, whose members are unique and in ASCII.", ""},
            "", out);
  return false;
}

void Session::OnText(std::string_view text, Outbox& out) {
  if (const Json event = ParseEvent(text); CheckEvent(event, out)) {
    OnEvent(event["type"].text(), event, out);
  }
}

void Session::SendFrame(Opcode opcode, Approved payload, Outbox& out) {
  usage().response_bytes += payload.bytes().size();
  client().WriteUnframed(Own(Frame(opcode, payload.bytes(), std::nullopt, *context().arena)), out);
}

void Session::SendError(const llm::ApiError& error, std::string_view members, Outbox& out) {
  std::string event;
  dialect::JsonWriter writer(event);
  writer.Object().Text("type", "error").Number("status", error.status);
  writer.Text("event_id", "event_aurora_" + std::to_string(context().rng.Next()));
  if (!members.empty()) {
    writer.Raw(members);
  }
  writer.Object("error").Text("type", error.status >= 500 ? "server_error" : "invalid_request_error");
  writer.Text("code", error.code).Name("message");
  llm::AppendJsonString(event, ValidUtf8(error.message));
  error.param.empty() ? writer.Raw("param", "null") : writer.Text("param", error.param);
  writer.EndObject().EndObject();
  Send(Own(event), out);
}

void Session::Close(uint16_t code, Approved reason, Outbox& out) {
  OnClosing(code, reason.bytes(), out);
  SendFrame(Opcode::kClose, Own(ClosePayload(code, reason.bytes())), out);
  Finish(model::Outcome::kSuccess, out);
}

void Session::Reject(const Rejection& rejection, Outbox& out) {
  client().CloseConnection();
  if (!open_) {
    Handler::Reject(rejection, out);
    return;
  }
  SendError(rejection.error, "", out);
  Close(CloseCodeOf(rejection.error), Own(rejection.error.code), out);
}

// The turns have the usage rows.
void Session::Summarize(settlement::Ending& ending) {
  usage().metered = usage().metered && !open_;
  ending.catalog = nullptr;
  options().count(counted_ ? -1 : 0);
}

void Session::ClientBlocked(Outbox& out) {
  blocked_until_ = context().now + context().options.body_timeout;
  OnBackpressure(out);
  ReadClient(out);
}

void Session::ClientDrained(Outbox& out) {
  blocked_until_ = Instant::Never();
  OnBackpressure(out);
  ReadClient(out);
}

Instant Session::Deadline() const {
  return open_ ? std::min(blocked_until_, peer_.deadline()) : Instant::Never();
}

void Session::OnTick(Outbox& out) {
  const Instant now = context().now;
  if (!open()) {
    return;
  }
  if (!reads()) {
    peer_.Heard(now);
  }
  if (now >= blocked_until_ || peer_.lost(now)) {
    ClientClosed(out);
  } else if (peer_.TakePing(now)) {
    SendFrame(Opcode::kPing, "", out);
  }
}

}  // namespace aurora::websocket
