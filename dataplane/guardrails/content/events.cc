#include "dataplane/guardrails/content/events.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "dataplane/translate/protocols/table.h"

namespace aurora::guard {
namespace {

using dialect::Json;

// Adds what FindTextsBelow finds: whole texts to `texts`, parts of longer ones to `out`. `place`: what tells them from
// other texts of the group.
void AddParts(Json value, uint64_t group, uint64_t place, bool last, EventTexts& out, Texts& texts) {
  Texts found;
  FindTextsBelow(value, place, found);
  for (const Text& text : found.list) {
    if (text.stream == 0) {
      texts.list.push_back(text);
    } else {
      out.parts.push_back({text, group, last});
    }
  }
  texts.logprobs.insert(texts.logprobs.end(), found.logprobs.begin(), found.logprobs.end());
  texts.binaries.insert(texts.binaries.end(), found.binaries.begin(), found.binaries.end());
  texts.unreadable = texts.unreadable || found.unreadable;
}

// `opened`: an item or block as its first event has it, which is usually without any text.
void AddBeginnings(Json opened, uint64_t group, EventTexts& out) {
  Texts found;
  FindTextsBelow(opened, 1, found);
  for (const Text& text : found.list) {
    if (text.stream != 0 && !text.content.empty()) {
      out.beginnings.push_back({text, group});
    }
  }
}

uint64_t GroupOf(Json index) {
  return PlaceBelow(1, IndexText(index));
}

void AddMember(Json member, Texts& texts) {
  if (!IsKeyword(member.name())) {
    texts.list.push_back({.content = member.name(), .escaped = member.name().find('\\') != std::string_view::npos});
  }
  FindTextsBelow(member, 0, texts);
}

// A role or a finish reason is a text only if it looks like one.
void AddKeyword(Json value, Texts& texts) {
  if (!value.is_string() || !IsKeyword(value.text())) {
    FindTextsBelow(value, 0, texts);
  }
}

// The element or member that holds the text at `content`; null: there is none.
Json Around(Json value, const char* content) {
  for (const Json below : value) {
    const std::string_view raw = below.raw();
    if (content >= raw.data() && content < raw.data() + raw.size()) {
      return below;
    }
  }
  return {};
}

// OpenAI's chunks: choices with a delta, or with a text at /v1/completions.
void ReadChoice(Json choice, EventTexts& out, Texts& texts) {
  const uint64_t group = GroupOf(choice["index"]);
  const bool last = !choice["finish_reason"].text().empty();
  const bool continues = !last && choice["delta"];
  out.unknown = out.unknown || (!choice["delta"] && (!choice["text"] || choice["message"]));
  for (const Json member : choice) {
    const std::string_view name = member.name();
    if (name == "delta" || name == "text") {
      AddParts(member, group, group, last, out, texts);
    } else if (name == "logprobs" || RepeatsText("choices", member)) {
      texts.AddLogprobs(member);
    } else if (name == "finish_reason") {
      AddKeyword(member, texts);
    } else if (name == "message" && continues) {  // Perplexity repeats the text so far, with the end that is held back
      texts.AddLogprobs(member["content"]);
      FindTextsBeside(member, "content", texts);
    } else {
      AddMember(member, texts);
    }
  }
  if (last) {
    out.final = true;
    out.ended.push_back(group);
  }
}

void ReadChoices(Json choices, EventTexts& out, Texts& texts) {
  out.in_turn = true;
  for (const Json choice : choices) {
    choice.is_object() ? ReadChoice(choice, out, texts) : FindTextsBelow(choice, 0, texts);
  }
}

// The Assistants API: "thread.message.delta" continues the object with its id, and that object itself ends it.
void ReadThreadEvent(Json event, std::string_view object, EventTexts& out, Texts& texts) {
  const uint64_t group = PlaceBelow(1, event["id"].text());
  if (object.ends_with(".delta")) {
    AddParts(event["delta"], group, group, false, out, texts);
    FindTextsBeside(event, "delta", texts);
    return;
  }
  if (event["status"].text() != "in_progress") {
    out.final = true;
    out.ended.push_back(object == "thread.run" ? kEverything : group);
  } else {
    AddBeginnings(event["content"] ? event["content"] : event["step_details"], group, out);
  }
  FindTexts(event, true, texts);
}

// The texts of one of Google's candidates. A call, code or a picture ends the text before it, as in a response that is
// no stream.
class CandidateReader {
 public:
  CandidateReader(Json candidate, Items& items, EventTexts& out, Texts& texts)
      : candidate_(candidate), index_(GroupOf(candidate["index"])), items_(items), out_(out), texts_(texts) {}

  void Read() {
    for (const Json member : candidate_) {
      const std::string_view name = member.name();
      if (name == "content" && member.is_object()) {
        ReadContent(member);
      } else if (name == "logprobsResult" || name == "logprobs_result") {
        texts_.AddLogprobs(member);
      } else if (name == "finishReason") {
        AddKeyword(member, texts_);
      } else if (name != "safetyRatings") {
        AddMember(member, texts_);
      }
    }
    const std::string_view reason = candidate_["finishReason"].text();
    if (!reason.empty() && reason != "FINISH_REASON_UNSPECIFIED") {
      EndText();
    }
  }

 private:
  void ReadContent(Json content) {
    for (const Json member : content) {
      if (member.name() != "parts" || !member.is_array()) {
        member.name() == "role" ? AddKeyword(member, texts_) : AddMember(member, texts_);
        continue;
      }
      for (const Json part : member) {
        ReadPart(part);
      }
    }
  }

  void ReadPart(Json part) {
    if (part["text"]) {
      const uint64_t group = items_.Latest(index_);
      AddParts(part, group, PlaceBelow(group, part["thought"].is_true() ? "thought" : ""), false, out_, texts_);
      return;
    }
    FindTextsBelow(part, 0, texts_);
    // No event could be added for the rest of such an argument.
    texts_.unreadable = texts_.unreadable || !part["functionCall"]["partialArgs"].empty();
    if (part["functionCall"] || part["executableCode"] || part["codeExecutionResult"] || part["inlineData"]) {
      EndText();
      texts_.unreadable = !items_.Advance(index_) || texts_.unreadable;
    }
  }

  void EndText() {
    for (; first_open_ < out_.parts.size(); ++first_open_) {
      out_.parts[first_open_].last = true;
    }
    out_.final = true;
    out_.ended.push_back(items_.Latest(index_));
  }

  const Json candidate_;
  const uint64_t index_;
  Items& items_;
  EventTexts& out_;
  Texts& texts_;
  size_t first_open_ = out_.parts.size();
};

void ReadCandidates(Json candidates, Items& items, EventTexts& out, Texts& texts) {
  out.in_turn = true;
  for (const Json candidate : candidates) {
    candidate.is_object() ? CandidateReader(candidate, items, out, texts).Read() : FindTextsBelow(candidate, 0, texts);
  }
}

// Where the text of a ".delta" or ".done" event stands in its item.
uint64_t PlaceOfTyped(Json event, std::string_view type, uint64_t group) {
  uint64_t place = PlaceBelow(group, type.substr(0, type.rfind('.')));
  for (const std::string_view name : {"command_index", "content_index", "summary_index"}) {
    place = PlaceBelow(place, IndexText(event[name]));
  }
  return place;
}

// The events of /v1/responses and of Realtime name their type: "response.output_text.delta",
// "response.output_text.done".
void ReadTyped(Json event, std::string_view type, Items& items, EventTexts& out, Texts& texts) {
  const Items::Address address = Items::AddressOf(event);
  const uint64_t group = items.Find(address);
  const Json delta = event["delta"];
  if (type.ends_with(".delta") && (delta.is_string() || type.starts_with("response."))) {
    const uint64_t place = PlaceOfTyped(event, type, group);
    out.address = address;
    out.label = items.LabelOf(event, address, PlaceOfTyped(event, type, 1));
    if (delta.is_string()) {
      const Traits traits{.json = type.find("arguments") != std::string_view::npos};
      out.parts.push_back(
          {{.content = delta.text(), .escaped = delta.escaped(), .traits = traits, .stream = place}, group});
    } else {  // the output of a command
      AddParts(delta, place, place, false, out, texts);
      for (EventTexts::Part& part : out.parts) {
        part.item = group;
      }
    }
    FindTextsBeside(event, "delta", texts);
    return;
  }
  const Json response = event["response"];
  if ((response && type != "response.created" && type != "response.in_progress") ||
      type.ends_with("input_audio_transcription.completed")) {
    out.ended.push_back(kEverything);
  } else if (type.ends_with(".done")) {
    const bool whole_item = type == "response.output_item.done" || type.ends_with("_part.done");
    out.final = true;
    out.ended.push_back(whole_item ? group : PlaceOfTyped(event, type, group));
  } else if (type == "response.output_item.added") {
    out.adds_item = true;
    texts.unreadable |= !items.Add(event);
  }
  if (type.starts_with("response.") && type.ends_with(".added")) {
    for (const std::string_view name : {"item", "part", "command"}) {
      AddBeginnings(event[name], items.Find(address), out);
    }
  } else if (out.ended.empty()) {
    AddBeginnings(type == "message_start" ? event["message"]["content"] : response["output"], kEverything, out);
  }
  FindTexts(response, true, texts);
  FindTextsBeside(event, "response", texts);
}

// False: no protocol's row knows the event.
bool ReadByTable(Json event, EventTexts& out, Texts& texts) {
  using dialect::EventText;
  for (const dialect::ProtocolInfo* protocol : dialect::kProtocolTable) {
    const auto locate = protocol->response.locate_text;
    const EventText found = locate == nullptr ? EventText() : locate(event);
    if (found.kind == EventText::kForeign) {
      continue;
    }
    const uint64_t group = PlaceBelow(GroupOf(found.index), found.part);
    if (found.kind == EventText::kDelta) {
      AddParts(found.delta, group, group, false, out, texts);
      FindTextsBeside(event, Around(event, found.delta.raw().data()).name(), texts);
      return true;
    }
    if (found.kind != EventText::kWhole) {
      out.ended.push_back(found.kind == EventText::kEnd ? kEverything : group);
    }
    FindTexts(event, true, texts);
    return true;
  }
  return false;
}

// A citation comes whole.
bool IsOnlyCitation(Json delta) {
  return delta["citation"] && delta.values() == delta["citation"].values() + (delta["type"] ? 2 : 1);
}

// Anthropic's events.
void ReadMessagesEvent(Json event, std::string_view type, EventTexts& out, Texts& texts) {
  const uint64_t group = PlaceBelow(GroupOf(event["index"]), "content_block");
  const Json delta = event["delta"];
  const Json block = event["content_block"];
  const bool begins_text = !block["text"].text().empty() || !block["thinking"].text().empty();
  if (type == "content_block_start" && begins_text && block["citations"].empty()) {  // the deltas continue it
    AddParts(block, group, group, false, out, texts);
    FindTextsBeside(event, "content_block", texts);
    return;
  }
  AddBeginnings(block, group, out);
  if (type.starts_with("message_")) {
    FindTexts(delta, true, texts);
    if (type == "message_stop" || delta["stop_reason"]) {
      out.ended.push_back(kEverything);
    }
  } else if (type == "content_block_delta" && !IsOnlyCitation(delta)) {
    AddParts(delta, group, group, false, out, texts);
  } else {
    FindTextsBelow(delta, 0, texts);
  }
  if (type == "content_block_stop") {
    out.ended.push_back(group);
  }
  FindTextsBeside(event, "delta", texts);
}

bool IsInteractionEvent(std::string_view type) {
  return type.starts_with("step.") || type.starts_with("content.") || type.starts_with("interaction.");
}

// The events of Google's Interactions API.
void ReadInteractionEvent(Json event, std::string_view type, EventTexts& out, Texts& texts) {
  const uint64_t group = PlaceBelow(GroupOf(event["index"]), "step");
  const std::string_view kind = event["delta"]["type"].text();
  if (kind == "text" || kind == "thought_summary" || kind == "arguments_delta") {
    AddParts(event["delta"], group, group, /*last=*/false, out, texts);
    FindTextsBeside(event, "delta", texts);
    return;
  }

  if (type.ends_with(".stop")) {
    out.ended.push_back(group);
  } else if (type.starts_with("interaction.complete")) {
    out.ended.push_back(kEverything);
  }
  out.unknown = static_cast<bool>(event["delta"]);
  AddBeginnings(event["step"], group, out);
  FindTexts(event["interaction"], /*answer=*/true, texts);
  FindTextsBeside(event, "interaction", texts);
}

// The events of Converse. The type of one stands in its frame.
void ReadConverse(Json event, std::string_view type, EventTexts& out, Texts& texts) {
  const uint64_t group = GroupOf(event["contentBlockIndex"]);
  if (type == "contentBlockDelta" && !IsOnlyCitation(event["delta"])) {
    AddParts(event["delta"], group, group, false, out, texts);
    FindTextsBeside(event, "delta", texts);
    return;
  }
  if (type == "contentBlockStop") {
    out.ended.push_back(group);
  } else if (type == "messageStop" || type == "metadata") {
    out.ended.push_back(kEverything);
  }
  texts.unreadable |= type == "chunk";  // the output of InvokeModelWithResponseStream, as base64
  FindTexts(event, true, texts);
}

// An event can have several parts of a text that it ends. The rest of other texts goes out before the event, so nothing
// of its own texts may be left.
void MarkLastParts(EventTexts& out) {
  const std::set<uint64_t> ended(out.ended.begin(), out.ended.end());
  std::set<uint64_t> later;
  for (auto part = out.parts.rbegin(); part != out.parts.rend(); ++part) {
    const bool ends = part->last || ended.contains(kEverything) || ended.contains(part->group);
    part->last = ends && (out.parts.size() == 1 || later.insert(part->text.stream).second);
  }
}

// Members that an event needs so that a client knows where its text belongs.
constexpr std::string_view kAddress[] = {"call_id",       "command_index",     "content_index",   "output_index",
                                         "summary_index", "contentBlockIndex", "event_id",        "index",
                                         "item_id",       "response_id",       "sequence_number", "thought",
                                         "type",          "event_type"};
constexpr std::string_view kHead[] = {"created",           "id", "model", "modelVersion", "object", "responseId",
                                      "system_fingerprint"};

// Appends the members of an object that the event needs without its text, each with a comma. `top`: it is the event.
void AppendAddress(Json object, bool top, const TextPlaces& texts, std::string& out) {
  const auto is_in = [](const auto& names, std::string_view name) {
    return std::find(std::begin(names), std::end(names), name) != std::end(names);
  };
  for (const Json member : object) {
    const std::string_view name = member.name();
    const bool emptied = name == "finish_reason" || name == "logprobs";
    const bool needed =
        is_in(kAddress, name) || (top && is_in(kHead, name)) || (name == "role" && member.text() == "model");
    if (emptied || (needed && member.empty() && !texts.AnyIn(member.raw()))) {
      out += "\"" + std::string(name) + "\":";
      out += !emptied ? member.raw() : member.is_array() ? "[]" : "null";
      out += ',';
    }
  }
}

}  // namespace

void ReadEvent(Json event, std::string_view frame, Items& items, EventTexts& out, Texts& texts) {
  const std::string_view type = event["type"].text();
  if (type == "error" || event["error"].is_object()) {  // clients read nothing after it
    out.error = (type == "error" ? event : event["error"]).raw();
    out.ended.push_back(kEverything);
  }
  // Clients of different protocols would read different texts in such an event.
  texts.unreadable = event["delta"] && (event["choices"] || event["candidates"]);
  if (!frame.empty()) {
    ReadConverse(event, frame, out, texts);
  } else if (event["choices"].is_array()) {
    ReadChoices(event["choices"], out, texts);
    FindTextsBeside(event, "choices", texts);
  } else if (event["candidates"].is_array()) {
    ReadCandidates(event["candidates"], items, out, texts);
    FindTextsBeside(event, "candidates", texts);
  } else if (type.starts_with("content_block_") || type == "message_delta" || type == "message_stop") {
    ReadMessagesEvent(event, type, out, texts);
  } else if (type.empty() && IsInteractionEvent(event["event_type"].text())) {
    ReadInteractionEvent(event, event["event_type"].text(), out, texts);
  } else if (const std::string_view object = event["object"].text(); object.starts_with("thread")) {
    ReadThreadEvent(event, object, out, texts);
  } else if (!ReadByTable(event, out, texts)) {
    type.empty() ? FindTexts(event, true, texts) : ReadTyped(event, type, items, out, texts);
    out.unknown =
        !type.starts_with("response.") && !type.starts_with("conversation.") && out.parts.empty() && out.ended.empty();
  }
  if (!out.ended.empty() && !out.parts.empty()) {
    MarkLastParts(out);
  }
}

Position PositionOf(Json event, std::string_view content) {
  Position position;
  for (Json value = event; const Json inner = Around(value, content.data()); value = inner) {
    position.path = PlaceBelow(position.path, inner.name());
    position.index = value["index"].Int().value_or(position.index);
  }
  return position;
}

TextPlaces::TextPlaces(const EventTexts& event, const Texts& whole) {
  for (const EventTexts::Part& part : event.parts) {
    sorted_.push_back(part.text.content.data());
  }
  for (const Text& text : whole.list) {
    sorted_.push_back(text.content.data());
  }
  std::ranges::sort(sorted_);
}

bool TextPlaces::AnyIn(std::string_view bytes) const {
  const auto next = std::ranges::lower_bound(sorted_, bytes.data());
  return next != sorted_.end() && *next < bytes.data() + bytes.size();
}

bool WriteFrame(Json event, std::string_view content, const TextPlaces& texts, std::string& front, std::string& back) {
  Json value = event;
  bool top = true;
  while (const Json inner = Around(value, content.data())) {
    if (value.is_object()) {
      if (texts.AnyIn(inner.name())) {
        return false;
      }
      front += '{';
      AppendAddress(value, top, texts, front);
      front += "\"" + std::string(inner.name()) + "\":";
    } else {
      front += '[';
    }
    back.insert(back.begin(), value.is_object() ? '}' : ']');
    value = inner;
    top = false;
  }
  front += '"';
  back.insert(back.begin(), '"');
  return true;
}

}  // namespace aurora::guard
