#include "dataplane/guardrails/engine/prompt.h"

#include <string>
#include <utility>

#include "dataplane/translate/gemini/interactions.h"
#include "dataplane/translate/protocols/table.h"
#include "shared/http/message.h"

namespace aurora::guard {
namespace {

using dialect::Json;
using dialect::Protocol;

// What the guardrails want together.
dialect::SystemPrompt Combined(const std::vector<const Guardrail*>& prompts, bool has_own) {
  dialect::SystemPrompt combined;
  auto& [front, back, replace] = combined;
  for (const Guardrail* prompt : prompts) {
    switch (prompt->mode) {
      case PromptMode::kInject:
        front = has_own || !front.empty() || !back.empty() ? front : prompt->text;
        break;
      case PromptMode::kPrepend:
        front = dialect::JoinPrompts(prompt->text, front);
        break;
      case PromptMode::kAppend:
        back = dialect::JoinPrompts(back, prompt->text);
        break;
      case PromptMode::kReplace:
        front = prompt->text;
        back.clear();
        replace = has_own = true;
        break;
    }
  }
  return combined;
}

// Parsers differ in which of two members they take, and those of Go ignore case.
bool IsAmbiguous(Json object, std::string_view name) {
  bool seen = false;
  for (const Json member : object) {
    if (http::EqualsIgnoreCase(member.name(), name) && (std::exchange(seen, true) || member.name() != name)) {
      return true;
    }
  }
  return false;
}

bool IsAmbiguousMessage(Json message) {
  const std::string_view role = message["role"].text();
  return IsAmbiguous(message, "role") || IsAmbiguous(message, "content") || !IsKeyword(role) ||
         (role != "system" && http::EqualsIgnoreCase(role, "system")) ||
         (role != "developer" && http::EqualsIgnoreCase(role, "developer"));
}

// Whether a provider can find another system prompt than this gateway.
bool IsAmbiguous(Json body) {
  bool ambiguous = NeedsRespelling(body);
  for (const Json member : body) {
    ambiguous = ambiguous || !IsKeyword(member.name());
  }
  for (const dialect::ProtocolInfo* const info : dialect::kProtocolTable) {
    for (const std::string_view name : info->request.prompt_members) {
      ambiguous = ambiguous || IsAmbiguous(body, name) || IsAmbiguous(body[name], "parts");
    }
  }
  for (const Json list : {body["messages"], body["input"]}) {
    for (const Json message : list) {
      ambiguous = ambiguous || IsAmbiguousMessage(message);
    }
  }
  return ambiguous;
}

}  // namespace

bool AddPrompts(const std::vector<const Guardrail*>& prompts, Protocol protocol, Json body, Edits& edits) {
  if (!body.is_object() || IsAmbiguous(body)) {
    return false;
  }
  Edits added;
  const auto prompt_for = [&prompts](bool has_own) { return Combined(prompts, has_own); };
  const bool done = dialect::InfoOf(protocol).request.add_prompt(prompt_for, body, added);
  if (done) {
    edits.Take(std::move(added));
  }
  return done;
}

bool AddInteractionPrompts(const std::vector<const Guardrail*>& prompts, Json body, Edits& edits) {
  const auto prompt_for = [&prompts](bool has_own) { return Combined(prompts, has_own); };
  return body.is_object() && !IsAmbiguous(body) && dialect::AddInteractionPrompt(prompt_for, body, edits);
}

}  // namespace aurora::guard
