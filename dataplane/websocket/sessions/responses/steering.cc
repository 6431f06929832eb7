// `response.steer`: input for a response that is running. It takes effect when that response has ended, which the
// protocol allows; a request over HTTP cannot be interrupted.
#include <algorithm>
#include <utility>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/websocket/sessions/responses/session.h"

namespace aurora::websocket {
namespace {

constexpr size_t kSteersMax = 16;

bool IsUserInput(Json input) {
  bool any = false;
  for (const Json item : input.is_array() ? input : Json()) {
    if (item["role"].text() != "user") {
      return false;
    }
    any = true;
  }
  return any || input.is_string();
}

}  // namespace

void ResponsesSession::OnSteer(Json event, Outbox& out) {
  const std::string_view target = event["previous_response_id"].text();
  const auto lane = std::ranges::find_if(lanes_, [target](const Lane& one) {
    return !target.empty() && one.turn != nullptr && one.turn->conversation.response_id == target;
  });
  Steer steer{"", std::string(event["input"] ? event["input"].raw() : "[]")};
  if (lane == lanes_.end()) {
    const bool ended =
        std::ranges::any_of(lanes_, [target](const Lane& one) { return one.last && one.last->response_id == target; });
    FailSteer({}, steer, target, ended ? "response_already_completed" : "response_not_found",
              "No response with this id is running on this connection.", out);
  } else if (!IsUserInput(event["input"])) {
    FailSteer(*lane, steer, target, "invalid_input", "input must be a string or a list of user messages.", out);
  } else if (lane->turn->steers.size() == kSteersMax) {
    FailSteer(*lane, steer, target, "too_many_pending_steers", "At most 16 inputs may wait for one response.", out);
  } else {
    steer.id = "steer_" + std::to_string(++steer_count_);
    SendSteerEvent(*lane, "response.steer.accepted", {steer.id, ""}, target, "", out);
    lane->turn->steers.push_back(std::move(steer));
  }
}

void ResponsesSession::SendSteerEvent(const Lane& lane, std::string_view type, const Steer& steer,
                                      std::string_view response_id, std::string_view members, Outbox& out) {
  std::string text;
  dialect::JsonWriter writer(text);
  writer.Object().Text("type", type).Number("sequence_number", 0);
  if (!members.empty()) {
    writer.Raw(members);
  }
  writer.Object("steer").Text("previous_response_id", response_id);
  if (!steer.id.empty()) {
    writer.Text("id", steer.id);
  }
  if (!steer.input.empty()) {
    writer.Raw("input", steer.input);
  }
  writer.EndObject().EndObject();
  SendIn(lane, text, out);
}

void ResponsesSession::FailSteer(const Lane& lane, const Steer& steer, std::string_view response_id,
                                 std::string_view code, std::string_view message, Outbox& out) {
  const std::string_view error = context().arena->Join(
      {R"("error":{"type":"invalid_request_error","code":")", code, R"(","message":")", message, "\"}"});
  SendSteerEvent(lane, "response.steer.failed", steer, response_id, error, out);
}

void ResponsesSession::ContinueSteered(Lane& lane, Turn& turn, Outbox& out) {
  if (!turn.completed || ending()) {
    for (const Steer& steer : turn.steers) {
      FailSteer(lane, steer, turn.conversation.response_id, "successor_creation_failed",
                "The response has failed, or the session is ending.", out);
    }
    return;
  }
  Conversation& last = *lane.last;
  for (const Steer& steer : turn.steers) {
    AppendInput(ParseEvent(steer.input), last.steering);
    if (!turn.required_input.empty()) {
      SendSteerEvent(lane, "response.steer.pending", {steer.id, ""}, last.response_id,
                     R"("reason":"waiting_for_required_input","required_input":[)" + turn.required_input + "]", out);
    }
  }
  if (turn.required_input.empty()) {
    auto successor = std::make_unique<Turn>(*this);
    successor->settings = std::move(turn.settings);
    successor->stored = turn.stored;
    successor->previous_id = last.response_id;
    successor->conversation = {"", last.stored_id, last.items, ""};
    dialect::JsonWriter(successor->conversation.items).Raw(std::exchange(last.steering, {}));
    Call(lane, std::move(successor), out);
  }
}

}  // namespace aurora::websocket
