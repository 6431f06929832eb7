#include "dataplane/translate/gemini/interactions.h"

namespace aurora::dialect {

void WriteInteractionError(const llm::ApiError& error, http::Buffer& out) {
  out.Append("event: error\ndata: ");
  out.Append(R"({"event_type":"error","error":{"code":)");
  llm::AppendJsonString(out, error.code);
  out.Append(R"(,"message":)");
  llm::AppendJsonString(out, error.message);
  out.Append("}}\n\n");
}

bool AddInteractionPrompt(PromptFor prompt_for, Json body, JsonEdits& edits) {
  const Json own = body["system_instruction"];
  if (body["systemInstruction"] || (own && !own.is_string())) {
    return false;
  }

  const SystemPrompt wanted = prompt_for(!own.text().empty());
  if (wanted.nothing()) {
    return true;
  }

  // A step of the input can hold instructions too, and they would stay.
  for (const Json step : wanted.replace ? body["input"] : Json()) {
    if (step["type"].text() == "system_input") {
      return false;
    }
  }
  if (own && !wanted.replace) {
    return ExtendText(own, wanted, "", edits);
  }
  SetMember(body, "system_instruction", QuotedText(wanted.all()), edits);
  return true;
}

}  // namespace aurora::dialect
