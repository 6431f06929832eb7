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

bool HasContent(Json value) {
  bool found = value.is_string() && !value.text().empty() && value.name() != "role";
  for (const Json below : value) {
    found = found || HasContent(below);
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
  if (choices_ == 1) {
    highest_choice_ = std::max(highest_choice_, index);
    if ((!alone && highest_choice_ > 0) ||
        (index < highest_choice_ && (HasContent(choice["delta"]) || HasContent(choice["text"])))) {
      choices_ = 0;  // the server sends several after all
      return false;
    }
    SetIndex(choice["index"], 0, edits);
  }
  bool clear = choices_ <= 1 || index < choices_;
  for (const Json call : choice["delta"]["tool_calls"]) {
    clear = CorrectCall(call, choices_ == 1 ? 0 : index, edits) && clear;
  }
  return clear;
}

// A call begins with a name or with a new id.
bool Indexes::CorrectCall(Json call, int64_t choice, dialect::JsonEdits& edits) {
  if (call_entries_ >= kAnnouncedMax) {
    return false;
  }
  Calls& calls = calls_[choice];
  const int64_t index = call["index"].Int().value_or(0);
  const std::string_view id = call["id"].text();
  const bool named = !call["function"]["name"].text().empty() || !call["custom"]["name"].text().empty();
  int64_t meant = calls.open.value_or(index);
  bool begins = named;
  if (!id.empty()) {
    const auto [known, is_new] = calls.by_id.try_emplace(PlaceBelow(1, id), index);
    call_entries_ += is_new ? 1 : 0;
    begins = named || is_new;
    meant = known->second;
  }
  const auto [corrected, is_new] = calls.by_index.try_emplace(index, begins ? index : meant);
  call_entries_ += is_new ? 1 : 0;
  if (begins && std::exchange(corrected->second, index) != index) {
    return false;  // earlier pieces with this index have gone to another call
  }
  calls.open = corrected->second;
  SetIndex(call["index"], corrected->second, edits);
  return true;
}

// Some versions of vLLM count tokens.
bool Indexes::CorrectPart(Json event, dialect::JsonEdits& edits) {
  const std::string_view type = event["type"].text();
  const int64_t index = event["content_index"].Int().value_or(0);
  const std::pair part(event["output_index"].Int().value_or(0), index);
  if (parts_.size() + runs_.size() >= kAnnouncedMax) {
    return false;
  }
  if (type.ends_with("_part.added") || type.ends_with("_part.done")) {
    if (type.ends_with(".added")) {
      parts_.insert(part);
    }
    runs_.erase(runs_.lower_bound({part.first, 0}), runs_.upper_bound({part.first, UINT64_MAX}));
    return true;
  }
  const std::pair kind(part.first, PlaceBelow(1, type.substr(0, type.rfind('.'))));
  const bool delta = type.ends_with(".delta");
  Run& run = runs_.try_emplace(kind, Run{index, index}).first->second;
  if (index < run.first || (index > run.first && parts_.contains(part)) || (run.done && index > run.last)) {
    run = Run{index, index};
  }
  SetIndex(event["content_index"], run.first, edits);
  run.done = !delta;
  return !delta || index >= std::exchange(run.last, index);
}

}  // namespace aurora::guard
