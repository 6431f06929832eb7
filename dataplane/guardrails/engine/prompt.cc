#include "dataplane/guardrails/engine/prompt.h"

#include <algorithm>
#include <string>

#include "dataplane/translate/protocols/table.h"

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

bool MayHoldPrompt(std::string_view name) {
  return std::any_of(dialect::kProtocolTable.begin(), dialect::kProtocolTable.end(), [name](const auto* info) {
    const auto members = info->request.prompt_members;
    return std::find(members.begin(), members.end(), name) != members.end();
  });
}

size_t Occurrences(Json body, std::string_view name) {
  size_t count = 0;
  for (const Json member : body) {
    count += member.name() == name ? size_t{1} : 0;
  }
  return count;
}

// Whether a provider can read other members than this gateway: names with escapes, or the same name twice.
bool IsAmbiguous(Json body) {
  for (const Json member : body) {
    if (member.name().find('\\') != std::string_view::npos ||
        (MayHoldPrompt(member.name()) && Occurrences(body, member.name()) > 1)) {
      return true;
    }
  }
  return false;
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

}  // namespace aurora::guard
