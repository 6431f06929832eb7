#include "dataplane/websocket/sessions/responses/session.h"

#include <algorithm>
#include <array>
#include <utility>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/routing/auth/authenticate.h"
#include "dataplane/translate/openai/responses.h"
#include "shared/http/url.h"

namespace aurora::websocket {
namespace {

constexpr size_t kStreamIdBytesMax = 258;
constexpr size_t kCopiedBytesPerMs = size_t{128} << 10;

// Whether a header of the handshake is one of each turn.
bool BelongsToTurn(const http::Header& header) {
  using http::HeaderId;
  constexpr auto kOfOneRequest =
      std::to_array({HeaderId::kContentLength, HeaderId::kContentType, HeaderId::kContentEncoding, HeaderId::kAccept,
                     HeaderId::kAcceptEncoding, HeaderId::kExpect, HeaderId::kXRequestId});
  return !http::IsHopByHop(header.id) && std::ranges::find(kOfOneRequest, header.id) == kOfOneRequest.end() &&
         !http::StartsWithIgnoreCase(header.name, "sec-websocket-") &&
         !http::EqualsIgnoreCase(header.name, "idempotency-key") &&
         !(http::EqualsIgnoreCase(header.name, "openai-beta") && header.value.starts_with("responses_websockets"));
}

bool IsTerminal(std::string_view type) {
  return type == "response.completed" || type == "response.incomplete" || type == "response.failed" || type == "error";
}

// The input that the client must send for a call of one of its tools.
void AppendRequiredInput(Json item, std::string& stubs) {
  const std::string_view type = item["type"].text();
  dialect::JsonWriter writer(stubs);
  if (type == "mcp_approval_request") {
    writer.Object().Text("type", "mcp_approval_response").Text("approval_request_id", item["id"].text()).EndObject();
  } else if (type.ends_with("_call") && item["call_id"].is_string()) {
    writer.Object().Text("type", std::string(type) + "_output").Members(item, {"call_id", "name"}).EndObject();
  }
}

}  // namespace

void ResponsesSession::Turn::OnHead(const http::Head& head) {
  status = head.status;
  retry_after = head.Value(http::HeaderId::kRetryAfter);
  reader = exchange::EventReader(status == 200 && answer::IsEventStream(head));
}

void ResponsesSession::Turn::OnBody(std::string_view bytes) {
  reader.Append(bytes);
  session.Wake();
}

void ResponsesSession::Turn::OnEnd() {
  reader.Append(reader.events() ? "\n\n" : "");  // the last event may lack its blank line
  reader.End();
  session.Wake();
}

void ResponsesSession::Begin(const http::Head& head, Outbox& out) {
  Rejected rejected = Authenticate(head, policy::ExtractCredential(head));
  if (rejected = rejected ? rejected : ReadHandshake(head); rejected) {
    Reject(*rejected, out);
    return;
  }
  const std::string_view query = http::QueryOf(head.target);
  head_.append("POST /v1/responses").append(query.empty() ? "" : "?").append(query).append(" HTTP/1.1\r\n");
  for (const http::Header& header : head.all()) {
    if (BelongsToTurn(header)) {
      http::AppendHeader(head_, header.name, header.value);
    }
  }
  head_ += "Content-Type: application/json\r\nAccept: text/event-stream\r\nConnection: close\r\n";
  head_.shrink_to_fit();
  Accept("", out);
}

ResponsesSession::Lane* ResponsesSession::LaneOf(std::string_view id) {
  if (const auto found = std::ranges::find(lanes_, id, &Lane::id); found != lanes_.end()) {
    lanes_.splice(lanes_.end(), lanes_, found);
    return &lanes_.back();
  }
  if (lanes_.size() == kLanesMax) {  // the one that has been idle longest makes room
    const auto idle = std::ranges::find_if(lanes_, [](const Lane& lane) { return !lane.turn && lane.queued.empty(); });
    if (idle == lanes_.end()) {
      return nullptr;
    }
    lanes_.erase(idle);
  }
  lanes_.emplace_back().id = id;
  return &lanes_.back();
}

void ResponsesSession::OnEvent(std::string_view type, Json event, Outbox& out) {
  const Json stream_id = event["stream_id"];
  if (type == "response.steer") {
    OnSteer(event, out);
  } else if (type != "response.create") {
    SendError({400, "unsupported_event", "The event's type must be response.create or response.steer.", "type"}, "",
              out);
  } else if (stream_id && (!stream_id.is_string() || stream_id.raw().size() > kStreamIdBytesMax)) {
    SendError({400, "invalid_value", "stream_id must be a string of at most 256 bytes.", "stream_id"}, "", out);
  } else if (Lane* const lane = LaneOf(stream_id ? stream_id.raw() : ""); !lane || lane->queued.size() == kQueuedMax) {
    SendError({429, "too_many_turns", "At most 16 lanes may run, each with 16 waiting turns.", "stream_id"},
              stream_id ? R"("stream_id":)" + std::string(stream_id.raw()) : "", out);
  } else if (lane->turn != nullptr || !lane->queued.empty() || !may_start()) {
    lane->queued.emplace_back(event.raw());
  } else {
    StartTurn(*lane, event, out);
  }
}

void ResponsesSession::StartTurn(Lane& lane, Json event, Outbox& out) {
  if (const Json input = event["input"]; input && !input.is_string() && !input.is_array()) {
    SendErrorIn(lane, {400, "invalid_value", "input must be a string or a list.", "input"}, out);
    return;
  }
  auto turn = std::make_unique<Turn>(*this);
  turn->previous_id = event["previous_response_id"].text();
  turn->stored = !event["store"].is_false();
  turn->settings = SettingsOf(event);
  if (!Continue(lane, *turn, event["input"], out)) {
    return;
  }
  if (event["generate"].is_false()) {
    WarmUp(lane, *turn, event, out);
  } else {
    Call(lane, std::move(turn), out);
  }
}

bool ResponsesSession::Continue(Lane& lane, Turn& turn, Json input, Outbox& out) {
  const auto earlier = std::ranges::find_if(lanes_, [&turn](const Lane& one) {
    return !turn.previous_id.empty() && one.last.has_value() && one.last->response_id == turn.previous_id;
  });
  Conversation* const last = earlier == lanes_.end() ? nullptr : &*earlier->last;
  const size_t kept_bytes = last == nullptr ? 0 : last->items.size() + last->steering.size();
  if (last == nullptr && !turn.previous_id.empty() && !turn.stored) {
    SendErrorIn(lane,
                {400, "previous_response_not_found",
                 "This connection does not have the previous response. Send the whole conversation instead.",
                 "previous_response_id"},
                out);
    return false;
  }
  if (kept_bytes + input.raw().size() > context().options.body_bytes_max) {
    SendErrorIn(lane, {413, "request_too_large", "The conversation exceeds server.limits.body_max_bytes.", "input"},
                out);
    return false;
  }
  Conversation& conversation = turn.conversation;
  conversation.stored_id = last == nullptr ? turn.previous_id : last->stored_id;
  if (last != nullptr) {
    conversation.items = last->items;
    if (const std::string steering = std::exchange(last->steering, {}); !steering.empty()) {
      dialect::JsonWriter(conversation.items).Raw(steering);
    }
  }
  AppendInput(input, conversation.items);
  // A short event makes this node copy a long conversation. The pause leaves the loop to other clients.
  start_at_ = context().now + Duration::Millis(static_cast<int64_t>(kept_bytes / kCopiedBytesPerMs));
  return true;
}

// No provider gets it. Its items are checked with the turn that continues from it.
void ResponsesSession::WarmUp(Lane& lane, Turn& turn, Json event, Outbox& out) {
  turn.conversation.response_id = std::string(dialect::kOwnResponse) + "warm" + std::to_string(context().rng.Next());
  int sequence = 0;
  for (const std::string_view status : {"in_progress", "completed"}) {
    std::string text;
    dialect::JsonWriter writer(text);
    writer.Object().Text("type", sequence == 0 ? "response.created" : "response.completed");
    writer.Number("sequence_number", sequence++).Object("response").Text("id", turn.conversation.response_id);
    writer.Text("object", "response").Number("created_at", context().unix_us / 1'000'000).Text("status", status);
    writer.Members(event, {"model"}).Raw("output", "[]").EndObject().EndObject();
    SendIn(lane, text, out);
  }
  lane.last = std::move(turn.conversation);
}

void ResponsesSession::Call(Lane& lane, std::unique_ptr<Turn> turn, Outbox& out) {
  const bool may_add = lane.without_include != std::hash<std::string>()(turn->settings);
  const std::string extended = may_add ? WithEncryptedReasoning(turn->settings) : "";
  turn->added_include = !extended.empty();
  const std::string body = websocket::RequestBody(turn->added_include ? extended : turn->settings, turn->conversation);
  std::string request = head_;
  http::AppendHeader(request, "Content-Length", uint64_t{body.size()});
  turn->call = start_(request.append("\r\n").append(body), *turn);
  if (turn->call == nullptr) {
    SendErrorIn(lane, {503, "gateway_busy", "This gateway has no file descriptors left. Try again.", ""}, out);
  } else {
    if (client_blocked()) {
      turn->call->SetPaused(true);
    }
    lane.turn = std::move(turn);
  }
}

void ResponsesSession::Run(Outbox& out) {
  bool busy = false;
  for (auto lane = lanes_.begin(); open() && lane != lanes_.end(); ++lane) {
    Pump(*lane, out);
    if (!open()) {
      return;
    }
    while (lane->turn == nullptr && !lane->queued.empty() && may_start()) {
      const std::string event = std::move(lane->queued.front());
      lane->queued.pop_front();
      StartTurn(*lane, ParseEvent(event), out);
    }
    busy = busy || lane->turn != nullptr;
  }
  if (!open() || !FitMemory(out) || busy) {
    return;
  }
  if (draining()) {
    Close(kServiceRestart, "shutting_down", out);
  } else if (ending()) {
    SendError({400, "websocket_connection_limit_reached", "A connection lasts at most 60 minutes. Open a new one.", ""},
              "", out);
    Close(kNormalClosure, "websocket_connection_limit_reached", out);
  }
}

void ResponsesSession::Pump(Lane& lane, Outbox& out) {
  if (lane.turn == nullptr) {
    return;
  }
  Turn& turn = *lane.turn;
  for (exchange::Event event; turn.reader.Next(event);) {
    if (!turn.reader.events()) {
      RelayError(lane, event.data, out);
    } else if (!turn.terminated) {
      Relay(lane, event.data, out);
    }
  }
  if (!turn.reader.ended()) {
    return;
  }
  // A 401 may also be a provider's, which says nothing about the client's key.
  if (const Rejected rejected = turn.status == 401 ? admission().CheckCredential() : Rejected()) {
    Close(kPolicyViolation, Handler::Own(rejected->error.code), out);
  } else {
    EndTurn(lane, out);
  }
}

void ResponsesSession::Relay(Lane& lane, std::string_view text, Outbox& out) {
  Turn& turn = *lane.turn;
  const Json event = ParseEvent(text);
  const std::string_view type = event["type"].text();
  if (type.empty() && !event["error"]) {
    return;  // such as [DONE]
  }
  const Json response = event["response"];
  const auto keep = [&turn](Json item) {
    AppendOutput(item, turn.conversation.items);
    AppendRequiredInput(item, turn.required_input);
  };
  turn.stored = turn.stored && !response["store"].is_false();
  if (response["id"].is_string()) {
    turn.conversation.response_id = response["id"].text();
  }
  if (type == "response.output_item.done") {
    turn.has_output = true;
    keep(event["item"]);
  } else if (type == "response.completed" || type == "response.incomplete") {
    turn.completed = true;
    for (const Json item : turn.has_output ? Json() : response["output"]) {
      keep(item);
    }
    KeepConversation(lane);
  }
  turn.terminated = type.empty() || IsTerminal(type);
  if (type.empty() || type == "error") {  // over WebSocket it has a status, and its fields are nested
    const Json error = event["error"].is_object() ? event["error"] : event;
    std::string message;
    dialect::AppendUnescaped(message, error["message"].text());
    const std::string_view code = error["code"].text();
    SendErrorIn(lane, {code == "guardrail_violation" ? 400 : 502, code, message, error["param"].text()}, out);
    return;
  }
  // The provider was sent the items instead.
  const Json previous = response["previous_response_id"];
  if (previous.raw().empty() || previous.text() == turn.previous_id || turn.previous_id.empty()) {
    SendIn(lane, event.raw(), out);
    return;
  }
  const auto at = static_cast<size_t>(previous.raw().data() - text.data());
  SendIn(lane,
         context().arena->Join(
             {text.substr(0, at), "\"", turn.previous_id, "\"", text.substr(at + previous.raw().size())}),
         out);
}

void ResponsesSession::RelayError(Lane& lane, std::string_view body, Outbox& out) {
  Turn& turn = *lane.turn;
  const Json error = ParseEvent(body)["error"];
  turn.repeats = turn.added_include && turn.status == 400 &&
                 (body.find("include") != std::string_view::npos || body.find("ncrypted") != std::string_view::npos);
  if (turn.repeats || turn.status < 400 || !error.is_object()) {
    return;  // EndTurn says it
  }
  std::string event;
  dialect::JsonWriter writer(event);
  writer.Object().Text("type", "error").Number("status", turn.status).Raw("error", error.raw());
  if (!turn.retry_after.empty()) {
    llm::AppendJsonString(writer.Object("headers").Name("retry-after").out(), turn.retry_after);
    writer.EndObject();
  }
  writer.EndObject();
  SendIn(lane, event, out);
  turn.terminated = true;
}

// At once, because another lane may continue from the response before its stream has ended.
void ResponsesSession::KeepConversation(Lane& lane) {
  Conversation& own = lane.turn->conversation;
  const bool stored = lane.turn->stored && !own.response_id.starts_with(dialect::kOwnResponse);
  std::string items = std::exchange(own.items, {});
  lane.last = stored ? Conversation{own.response_id, own.response_id, "", ""}
                     : Conversation{own.response_id, own.stored_id, std::move(items), ""};
}

void ResponsesSession::EndTurn(Lane& lane, Outbox& out) {
  const std::unique_ptr<Turn> turn = std::move(lane.turn);
  if (turn->repeats) {
    auto again = std::make_unique<Turn>(*this);
    lane.without_include = std::hash<std::string>()(turn->settings);
    again->settings = std::move(turn->settings);
    again->previous_id = std::move(turn->previous_id);
    again->stored = turn->stored;
    again->conversation = std::move(turn->conversation);
    Call(lane, std::move(again), out);
    return;
  }
  if (!turn->terminated) {
    SendErrorIn(
        lane, {turn->status >= 400 ? turn->status : 502, "provider_error", "The response ended without a result.", ""},
        out);
  }
  if (!turn->steers.empty()) {
    ContinueSteered(lane, *turn, out);
  }
}

// A turn is a request to this node, whose exchange has approved the events.
void ResponsesSession::SendIn(const Lane& lane, std::string_view event, Outbox& out) {
  const std::string_view rest = event.substr(event.find('{') + 1);
  Send(Handler::Own(lane.id.empty() ? event : context().arena->Join({R"({"stream_id":)", lane.id, ",", rest})), out);
}

void ResponsesSession::SendErrorIn(const Lane& lane, const llm::ApiError& error, Outbox& out) {
  SendError(error, lane.id.empty() ? "" : R"("stream_id":)" + lane.id, out);
}

void ResponsesSession::OnTick(Outbox& out) {
  Session::OnTick(out);
  Run(out);
}

Instant ResponsesSession::Deadline() const {
  if (ending()) {
    return Session::Deadline();
  }
  const bool waits = std::ranges::any_of(lanes_, [](const Lane& lane) { return !lane.turn && !lane.queued.empty(); });
  return std::min({Session::Deadline(), ends_at(), waits ? start_at_ : Instant::Never()});
}

void ResponsesSession::OnBackpressure(Outbox& /*out*/) {
  for (const Lane& lane : lanes_) {
    if (lane.turn != nullptr) {
      lane.turn->call->SetPaused(client_blocked());
    }
  }
}

size_t ResponsesSession::HeldBytes() const {
  size_t bytes = 0;
  for (const Lane& lane : lanes_) {
    bytes += lane.last.has_value() ? lane.last->items.size() + lane.last->steering.size() : 0;
    for (const std::string& event : lane.queued) {
      bytes += event.size();
    }
    if (const Turn* const turn = lane.turn.get(); turn != nullptr) {
      bytes += turn->settings.size() + turn->conversation.items.size() + turn->reader.held_bytes();
      for (const Steer& steer : turn->steers) {
        bytes += steer.input.size();
      }
    }
  }
  return bytes;
}

}  // namespace aurora::websocket
