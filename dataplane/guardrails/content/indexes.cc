#include "dataplane/guardrails/content/indexes.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "dataplane/guardrails/content/texts.h"

namespace aurora::guard {
namespace {

using dialect::Json;

void SetIndex(Json index, int64_t value, dialect::JsonEdits& edits) {
  if (index.Int().value_or(value) != value) {
    edits.Replace(index.raw(), std::to_string(value));
  }
}

bool HasContent(Json choice) {
  bool found = !choice["text"].text().empty();
  for (const Json member : choice["delta"]) {
    found = found || (member.name() != "role" && !(member.is_string() ? member.text().empty() : member.empty()));
  }
  return found;
}

}  // namespace

bool Indexes::Correct(Json event, dialect::JsonEdits& edits) {
  const Json choices = event["choices"];
  bool clear = !event["content_index"] || CorrectPart(event, edits);
  for (const Json choice : choices_ == 0 ? Json() : choices) {
    clear = CorrectChoice(choice, choices.values() == choice.values() + 1, edits) && clear;
  }
  return clear;
}

// TGI 1.4 and Foundry Local count tokens. The last events, with the finish reason or the usage, may have any index.
bool Indexes::CorrectChoice(Json choice, bool alone, dialect::JsonEdits& edits) {
  const int64_t index = choice["index"].Int().value_or(0);
  if (choices_ > 1) {
    return index < choices_;
  }
  highest_choice_ = std::max(highest_choice_, index);
  if ((!alone && highest_choice_ > 0) || (index < highest_choice_ && HasContent(choice))) {
    choices_ = 0;  // the server sends several after all
    return false;
  }
  SetIndex(choice["index"], 0, edits);
  bool clear = true;
  for (const Json call : choice["delta"]["tool_calls"]) {
    clear = CorrectCall(call, edits) && clear;
  }
  return clear;
}

// A call begins with an id or a name.
bool Indexes::CorrectCall(Json call, dialect::JsonEdits& edits) {
  if (calls_.size() == kAnnouncedMax) {
    return false;
  }
  const int64_t index = call["index"].Int().value_or(0);
  if (!call["id"].text().empty() || !call["function"]["name"].text().empty()) {
    calls_[index] = index;
  }
  open_call_ = calls_.try_emplace(index, open_call_.value_or(index)).first->second;
  SetIndex(call["index"], *open_call_, edits);
  return true;
}

// Some versions of vLLM count tokens.
bool Indexes::CorrectPart(Json event, dialect::JsonEdits& edits) {
  const std::string_view type = event["type"].text();
  const int64_t index = event["content_index"].Int().value_or(0);
  const std::pair part(event["output_index"].Int().value_or(0), index);
  if (type.ends_with("_part.added")) {
    run_ = {};
    if (parts_.size() < kAnnouncedMax) {
      parts_.insert(part);
    }
    return parts_.contains(part);
  }
  const uint64_t kind = PlaceBelow(static_cast<uint64_t>(part.first), type.substr(0, type.rfind('.')));
  const bool delta = type.ends_with(".delta");
  if (kind != run_.kind || index < run_.first || (index > run_.first && parts_.contains(part)) ||
      (run_.done && index > run_.last)) {
    run_.done |= type.ends_with("_part.done");
    run_ = delta ? Run{kind, index, index} : run_;
    return true;
  }
  SetIndex(event["content_index"], run_.first, edits);
  run_.done |= !delta;
  return !delta || index >= std::exchange(run_.last, index);
}

}  // namespace aurora::guard
