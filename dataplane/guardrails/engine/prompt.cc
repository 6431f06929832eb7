#include "dataplane/guardrails/engine/prompt.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <string>

#include "dataplane/translate/ir/json_writer.h"

namespace aurora::guard {
namespace {

using dialect::Json;
using dialect::Protocol;

constexpr std::string_view kBetween = "\n\n";

std::string Joined(std::string_view a, std::string_view b) {
  return std::string(a) + std::string(a.empty() || b.empty() ? "" : kBetween) + std::string(b);
}

std::string Quoted(std::string_view text) {
  std::string out = "\"";
  dialect::AppendEscaped(out, text);
  return out + "\"";
}

// What the guardrails want together.
struct Wanted {
  std::string front;  // before the request's own text
  std::string back;   // after it
  bool replace = false;

  Wanted(const std::vector<const Guardrail*>& prompts, bool has_own) {
    for (const Guardrail* prompt : prompts) {
      switch (prompt->mode) {
        case PromptMode::kInject:
          front = has_own || !front.empty() || !back.empty() ? front : prompt->text;
          break;
        case PromptMode::kPrepend:
          front = Joined(prompt->text, front);
          break;
        case PromptMode::kAppend:
          back = Joined(back, prompt->text);
          break;
        case PromptMode::kReplace:
          front = prompt->text;
          back.clear();
          replace = has_own = true;
          break;
      }
    }
  }
  bool nothing() const { return front.empty() && back.empty(); }
  std::string all() const { return Joined(front, back); }
};

std::string_view Front(Json value) {
  return value.raw().substr(1, 0);
}
std::string_view Back(Json value) {
  return value.raw().substr(value.raw().size() - 1, 0);
}

// Writes a member of the body, whether it is there or not.
void SetMember(Json body, std::string_view name, std::string value, Edits& edits) {
  for (const Json member : body) {
    if (member.name() == name) {
      edits.Replace(member.raw(), std::move(value));
      return;
    }
  }
  edits.Replace(Front(body), "\"" + std::string(name) + "\":" + value + (body.empty() ? "" : ","));
}

// Adds text before or after what a string or a list of parts says. `part`: how a part begins.
bool Extend(Json value, const Wanted& wanted, std::string_view part, Edits& edits) {
  if (value.is_string()) {
    const bool blank = value.text().empty();
    const auto add = [&](std::string_view where, const std::string& text) {
      std::string escaped;
      dialect::AppendEscaped(escaped, text);
      edits.Replace(where, std::move(escaped));
    };
    if (!wanted.front.empty()) {
      add(Front(value), wanted.front + std::string(blank ? "" : kBetween));
    }
    if (!wanted.back.empty()) {
      add(Back(value), std::string(blank && wanted.front.empty() ? "" : kBetween) + wanted.back);
    }
    return true;
  }
  if (!value.is_array()) {
    return false;
  }
  const auto as_part = [&](std::string_view text) { return std::string(part) + Quoted(text) + "}"; };
  if (!wanted.front.empty()) {
    edits.Replace(Front(value), as_part(wanted.front) + (value.empty() && wanted.back.empty() ? "" : ","));
  }
  if (!wanted.back.empty()) {
    edits.Replace(Back(value), (value.empty() ? "" : ",") + as_part(wanted.back));
  }
  return true;
}

bool IsSystem(Json message) {
  const std::string_view role = message["role"].text();
  return role == "system" || role == "developer";
}

struct Messages {
  std::vector<Json> all;
  size_t first_own = 0;
  size_t last_own = 0;
  size_t own = 0;

  explicit Messages(Json list) {
    for (const Json message : list) {
      if (IsSystem(message)) {
        first_own = own == 0 ? all.size() : first_own;
        last_own = all.size();
        ++own;
      }
      all.push_back(message);
    }
  }

  // Takes the request's own system messages out, each with one comma.
  void RemoveOwn(Edits& edits) const {
    for (size_t i = 0; i < all.size();) {
      size_t end = i;
      while (end < all.size() && IsSystem(all[end])) {
        ++end;
      }
      if (end > i) {
        const std::string_view last = all[end - 1].raw();
        const char* from = i > 0 ? all[i - 1].raw().data() + all[i - 1].raw().size() : all[i].raw().data();
        const char* to = i == 0 && end < all.size() ? all[end].raw().data() : last.data() + last.size();
        edits.Replace({from, static_cast<size_t>(to - from)}, "");
      }
      i = end + 1;
    }
  }
};

bool AddToChat(const std::vector<const Guardrail*>& prompts, Json body, Edits& edits) {
  const Json list = body["messages"];
  if (!list.is_array()) {
    return false;
  }
  const Messages messages(list);
  Wanted wanted(prompts, messages.own > 0);
  if (wanted.nothing()) {
    return true;
  }
  const std::string_view role = messages.own > 0 ? messages.all[messages.first_own]["role"].text() : "system";
  const auto insert = [&](std::string_view text, bool alone) {
    edits.Replace(Front(list),
                  "{\"role\":\"" + std::string(role) + "\",\"content\":" + Quoted(text) + "}" + (alone ? "" : ","));
  };
  if (messages.own == 0 || wanted.replace) {
    insert(wanted.all(), messages.all.size() == messages.own);
    if (wanted.replace) {
      messages.RemoveOwn(edits);
    }
    return true;
  }
  constexpr std::string_view kPart = R"({"type":"text","text":)";
  if (messages.first_own > 0 && !wanted.front.empty()) {
    insert(std::exchange(wanted.front, {}), false);
  }
  Wanted front = wanted;
  front.back.clear();
  wanted.front.clear();
  if (messages.first_own == messages.last_own) {
    front.back.swap(wanted.back);
  }
  return Extend(messages.all[messages.first_own]["content"], front, kPart, edits) &&
         (wanted.back.empty() || Extend(messages.all[messages.last_own]["content"], wanted, kPart, edits));
}

bool AddToResponses(const std::vector<const Guardrail*>& prompts, Json body, Edits& edits) {
  const Json instructions = body["instructions"];
  const Json list = body["input"];
  if (instructions && !instructions.is_string()) {
    return false;
  }
  const Messages messages(list.is_array() ? list : Json());
  const bool instructed = !instructions.text().empty();
  Wanted wanted(prompts, instructed || messages.own > 0);
  if (wanted.replace) {
    messages.RemoveOwn(edits);
  } else if (messages.own > 0 && !wanted.back.empty()) {
    Wanted back = wanted;
    back.front.clear();
    wanted.back.clear();
    if (!Extend(messages.all[messages.last_own]["content"], back, R"({"type":"input_text","text":)", edits)) {
      return false;
    }
  }
  if (wanted.nothing()) {
    return true;
  }
  if (instructed && !wanted.replace) {
    return Extend(instructions, wanted, "", edits);
  }
  SetMember(body, "instructions", Quoted(wanted.all()), edits);
  return true;
}

bool AddToMessages(const std::vector<const Guardrail*>& prompts, Json body, Edits& edits) {
  const Json system = body["system"];
  const bool has_own = system.is_array() ? !system.empty() : !system.text().empty();
  const Wanted wanted(prompts, has_own);
  if (wanted.nothing()) {
    return true;
  }
  if (has_own && !wanted.replace) {
    return Extend(system, wanted, R"({"type":"text","text":)", edits);
  }
  SetMember(body, "system", Quoted(wanted.all()), edits);
  return true;
}

bool AddToConverse(const std::vector<const Guardrail*>& prompts, Json body, Edits& edits) {
  const Json system = body["system"];
  const Messages messages(body["messages"]);  // this gateway takes system messages between the others as well
  if (system && !system.is_array()) {
    return false;
  }
  const Wanted wanted(prompts, !system.empty() || messages.own > 0);
  if (wanted.replace) {
    messages.RemoveOwn(edits);
  }
  if (wanted.nothing()) {
    return true;
  }
  if (!system.empty() && !wanted.replace) {
    return Extend(system, wanted, R"({"text":)", edits);
  }
  SetMember(body, "system", R"([{"text":)" + Quoted(wanted.all()) + "}]", edits);
  return true;
}

bool AddToGemini(const std::vector<const Guardrail*>& prompts, Json body, Edits& edits) {
  const bool snake = static_cast<bool>(body["system_instruction"]);
  const std::string_view name = snake ? "system_instruction" : "systemInstruction";
  const Json own = body[name];
  const Json parts = own["parts"];
  if ((snake && body["systemInstruction"]) || (own && !own.is_object()) || (parts && !parts.is_array())) {
    return false;
  }
  const Wanted wanted(prompts, !parts.empty());
  if (wanted.nothing()) {
    return true;
  }
  if (!parts.empty() && !wanted.replace) {
    return Extend(parts, wanted, R"({"text":)", edits);
  }
  SetMember(body, name, R"({"parts":[{"text":)" + Quoted(wanted.all()) + "}]}", edits);
  return true;
}

// Whether a provider can read other members than this gateway: names with escapes, or the same name twice.
bool IsAmbiguous(Json body) {
  constexpr std::string_view kRead[] = {"messages",          "input", "instructions", "system", "systemInstruction",
                                        "system_instruction"};
  std::array<int, std::size(kRead)> seen{};
  for (const Json member : body) {
    const auto* const found = std::find(std::begin(kRead), std::end(kRead), member.name());
    if (member.name().find('\\') != std::string_view::npos ||
        (found != std::end(kRead) && ++seen[static_cast<size_t>(found - kRead)] > 1)) {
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
  bool done = false;
  switch (protocol) {
    case Protocol::kChat:
    case Protocol::kCohere:
      done = AddToChat(prompts, body, added);
      break;
    case Protocol::kResponses:
      done = AddToResponses(prompts, body, added);
      break;
    case Protocol::kMessages:
      done = AddToMessages(prompts, body, added);
      break;
    case Protocol::kGemini:
      done = AddToGemini(prompts, body, added);
      break;
    case Protocol::kConverse:
      done = AddToConverse(prompts, body, added);
      break;
  }
  if (done) {
    edits.Take(std::move(added));
  }
  return done;
}

}  // namespace aurora::guard
