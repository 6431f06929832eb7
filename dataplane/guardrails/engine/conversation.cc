#include "dataplane/guardrails/engine/conversation.h"

#include <algorithm>
#include <array>
#include <functional>

#include "dataplane/base/scan/scan.h"

namespace aurora::guard {
namespace {

using dialect::Json;

struct KnownMember {
  std::string_view name;
  std::string_view place;
  bool holds_messages = false;
};

constexpr std::array<KnownMember, 9> kKnownMembers = {{
    {"messages", "messages", true},
    {"input", "input", true},
    {"contents", "contents", true},
    {"item", "", true},  // of a Realtime event
    {"system", "system"},
    {"instructions", "system"},
    {"systemInstruction", "system"},
    {"system_instruction", "system"},
    {"tools", "tools"},
}};

// Gemini's role is optional. Items of Responses have none unless they are messages.
Author AuthorOfMessage(Json message) {
  const std::string_view role = message["role"].text();
  const std::string_view type = message["type"].text();
  if (role == "tool" || role == "function" || type.ends_with("_output") || type.ends_with("_result")) {
    return kByTool;
  }
  if (role == "system" || role == "developer") {
    return kBySystem;
  }
  return role == "user" || (role.empty() && (type.empty() || type == "text")) ? kByUser : kByAssistant;
}

bool IsToolResult(Json block) {
  return block["type"].text().ends_with("tool_result") || block["toolResult"] || block["functionResponse"] ||
         block["function_response"];
}

bool EndsBefore(std::string_view range, std::string_view part) {
  return !std::less<>()(part.data(), range.data() + range.size());
}

// The first of the sorted ranges that holds the part or follows it.
auto FirstFrom(const std::vector<std::string_view>& ranges, std::string_view part) {
  return std::ranges::partition_point(ranges, [part](std::string_view range) { return EndsBefore(range, part); });
}

}  // namespace

bool LiesIn(std::string_view part, std::string_view whole) {
  return !std::less<>()(part.data(), whole.data()) && !EndsBefore(whole, part);
}

bool NamesStoredConversation(Json body) {
  return body["previous_response_id"] || body["conversation"] || body["previous_interaction_id"] ||
         body["cachedContent"] || body["cached_content"];
}

bool ContinuesStoredConversation(Json body) {
  const std::string_view input = body["input"].raw();
  return NamesStoredConversation(body) || scan::Contains(input, "\"item_reference\"") ||
         scan::Contains(input, "\"compaction\"");
}

Conversation::Conversation(Json body) {
  for (const Json member : body) {
    const auto* const known = std::ranges::find(kKnownMembers, member.name(), &KnownMember::name);
    if (known == kKnownMembers.end()) {
      continue;
    }
    const size_t first = items_.size();
    const bool converses =
        known->holds_messages && count_ == 0 && (member.is_array() ? *member.begin() : member).is_object();
    if (member.is_array()) {
      int index = 0;
      for (const Json element : member) {
        items_.push_back({element, {known->place, index++, converses}});
      }
    } else {
      items_.push_back({member, {known->place, -1, converses}});
    }
    if (converses) {
      first_ = first;
      count_ = items_.size() - first;
    }
  }
}

size_t Conversation::FindItem(std::string_view part) const {
  const auto item =
      std::ranges::partition_point(items_, [part](const Item& one) { return EndsBefore(one.json.raw(), part); });
  return item != items_.end() && LiesIn(part, item->json.raw()) ? static_cast<size_t>(item - items_.begin()) : kNone;
}

size_t Conversation::FindMessage(std::string_view part) const {
  const size_t item = FindItem(part);
  return item != kNone && items_[item].place.in_conversation ? item - first_ : kNone;
}

Place Conversation::PlaceOf(std::string_view part) const {
  const size_t item = FindItem(part);
  return item == kNone ? Place() : items_[item].place;
}

const Conversation::Message& Conversation::Read(size_t index) {
  messages_.resize(count_);
  Message& message = messages_[index];
  if (message.read) {
    return message;
  }
  Json json = items_[first_ + index].json;
  dialect::JsonTree skipped;
  if (json.values() == 1 && skipped.Parse(json.raw())) {
    json = skipped.root();
  }
  message.read = true;
  message.author = AuthorOfMessage(json);
  for (const Json block : json["parts"] ? json["parts"] : json["content"]) {
    if (IsToolResult(block)) {
      message.results.push_back(block.raw());
    } else if (block["text"].is_string()) {
      message.texts.push_back(block.raw());
    }
  }
  return message;
}

Author Conversation::AuthorOf(const Text& text) {
  const size_t index = FindMessage(text.content);
  if (index == kNone || text.traits.system) {
    return text.traits.system ? kBySystem : kByUser;
  }
  const Message& message = Read(index);
  const auto result = FirstFrom(message.results, text.content);
  return result != message.results.end() && LiesIn(text.content, *result) ? kByTool : message.author;
}

// Agents put the user's words, their own notes and a tool's files beside its result. Such a message is not rejected,
// and neither is any before it.
size_t Conversation::Newest() {
  for (size_t index = count_; index-- > 0 && !newest_.has_value();) {
    const Message& message = Read(index);
    if (message.author == kByUser && (message.results.empty() || !message.texts.empty())) {
      newest_ = message.results.empty() ? index : kNone;
    }
  }
  return newest_.emplace(newest_.value_or(kNone));
}

// A client may keep a rejected prompt and append the next one to the same message, so only its last text is new.
bool Conversation::IsNewest(const Text& text) {
  if (count_ == 0 || text.traits.system) {
    return !text.traits.system;
  }
  const size_t index = FindMessage(text.content);
  if (index == kNone || index != Newest()) {
    return false;
  }
  const std::vector<std::string_view>& texts = Read(index).texts;
  return texts.end() - FirstFrom(texts, text.content) <= 1;
}

// In Chat Completions a tool cannot return a file, so agents send it as the user, right after the result.
bool Conversation::IsNewestFile(std::string_view file) {
  if (!IsNewest({.content = file})) {
    return false;
  }
  if (count_ == 0 || Newest() == 0) {
    return true;
  }
  const Message& before = Read(Newest() - 1);
  return before.author != kByTool && (before.author != kByUser || before.results.empty());
}

int Conversation::EndOfTurn(std::string_view part) {
  if (turn_ends_.empty()) {
    turn_ends_.resize(count_ + 1);
    for (size_t index = count_; index-- > 0;) {
      const bool ends = index + 1 == count_ || Read(index + 1).author == kByAssistant;
      turn_ends_[index] = ends ? static_cast<int>(index) : turn_ends_[index + 1];
    }
  }
  const size_t index = FindMessage(part);
  return turn_ends_[index == kNone ? 0 : index];
}

}  // namespace aurora::guard
