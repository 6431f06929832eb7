#include "dataplane/guardrails/engine/plain_chat.h"

#include <string_view>

namespace aurora::guard {
namespace {

// Whether a translation takes each of its texts, and tells them apart as guardrails do.
bool IsPlainChoice(dialect::Json choice) {
  const dialect::Json delta = choice["delta"];
  for (const dialect::Json call : delta["tool_calls"]) {
    if (call["custom"] || !call["index"] || call["index"].raw().size() > 2 ||
        call["function"]["arguments"].is_object()) {
      return false;
    }
  }
  return !choice["message"] && !delta["images"] && !delta["function_call"] &&
         !(delta["reasoning"] && delta["reasoning_content"]);
}

}  // namespace

void PlainChat::Read(dialect::Json event, const EventTexts& read) {
  dialect::Json delta;
  for (const dialect::Json choice : event["choices"]) {
    delta = choice["delta"];
    other_texts_ = other_texts_ || !IsPlainChoice(choice);
  }
  for (const EventTexts::Part& part : read.parts) {
    const Text& text = part.text;
    if (!text.content.empty() && !text.traits.json) {
      uint64_t& only = text.traits.reasoning ? reasoning_ : content_;
      const auto is = [&](std::string_view name) { return delta[name].text().data() == text.content.data(); };
      const bool known = is("content") || is("reasoning") || is("reasoning_content");
      other_texts_ = other_texts_ || !known || (only != 0 && only != text.stream);
      only = text.stream;
    }
  }
}

}  // namespace aurora::guard
