#include "dataplane/guardrails/engine/plain_chat.h"

#include <algorithm>
#include <string_view>

namespace aurora::guard {

using dialect::Json;

// Whether guardrails have read this piece as a part of the one text that belongs to the slot.
bool PlainChat::Pair(size_t slot, Json piece, const EventTexts& read) {
  if (piece.text().empty()) {
    return !piece || piece.is_string();
  }
  const auto part = std::ranges::find(read.parts, piece.text().data(),
                                      [](const EventTexts::Part& one) { return one.text.content.data(); });
  if (part == read.parts.end()) {
    return false;
  }
  texts_.resize(std::max(texts_.size(), slot + 1));
  if (texts_[slot] == 0 && std::ranges::find(texts_, part->text.stream) == texts_.end()) {
    texts_[slot] = part->text.stream;
  }
  ++paired_;
  return texts_[slot] == part->text.stream;
}

// A plain call is one JSON object. CallNumbers has given it an index of its own.
bool PlainChat::IsPlainCall(Json call, const EventTexts& read) {
  constexpr int64_t kCallsMax = 100;
  const int64_t index = call["index"].Int().value_or(-1);
  if (index < 0 || index >= kCallsMax || call["custom"]) {
    return false;
  }
  const size_t slot = kFirstCall + static_cast<size_t>(index);
  const Json piece = call["function"]["arguments"];
  const bool begun = slot < texts_.size() && texts_[slot] != 0;
  return (begun || piece.text().empty() || piece.text().starts_with('{')) && Pair(slot, piece, read);
}

bool PlainChat::IsPlainDelta(Json delta, const EventTexts& read) {
  constexpr std::string_view kKnown[] = {"content", "role", "reasoning", "reasoning_content", "tool_calls"};
  for (const Json member : delta) {
    if (std::ranges::find(kKnown, member.name()) == std::end(kKnown) && !(member.empty() && member.text().empty())) {
      return false;
    }
  }
  for (const Json call : delta["tool_calls"]) {
    if (!IsPlainCall(call, read)) {
      return false;
    }
  }
  const Json reasoning = delta["reasoning_content"];
  return Pair(kContent, delta["content"], read) && Pair(kReasoning, reasoning ? reasoning : delta["reasoning"], read);
}

// The pieces that a translation takes and the parts that guardrails have read must correspond one to one.
bool PlainChat::Read(Json event, const EventTexts& read) {
  constexpr size_t kPartsMax = 128;  // bounds the search of Pair
  bool plain = read.parts.size() <= kPartsMax;
  paired_ = 0;
  for (const Json choice : event["choices"]) {
    plain = plain && !choice["message"] && IsPlainDelta(choice["delta"], read);
  }
  const auto has_text = [](const EventTexts::Part& part) { return !part.text.content.empty(); };
  plain = plain && paired_ == std::ranges::count_if(read.parts, has_text);
  other_texts_ = other_texts_ || !plain;
  return plain;
}

}  // namespace aurora::guard
