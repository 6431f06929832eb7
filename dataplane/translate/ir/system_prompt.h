// What the protocols share to put a system prompt into a client's body, without changing its other bytes.
// Thread: pure. Always: the request's own system prompt stays as it came, unless it is replaced.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "dataplane/base/json/json.h"
#include "dataplane/base/json/json_edits.h"

namespace aurora::dialect {

// Both texts with a blank line between them, or the one that is not empty.
std::string JoinPrompts(std::string_view a, std::string_view b);

struct SystemPrompt {
  std::string front;  // before the request's own text
  std::string back;   // after it
  bool replace = false;

  bool nothing() const { return front.empty() && back.empty(); }
  std::string all() const { return JoinPrompts(front, back); }
};

// What to add, which depends on whether the request has a system prompt of its own.
using PromptFor = absl::FunctionRef<SystemPrompt(bool has_own)>;

// Plain text as a JSON string.
std::string QuotedText(std::string_view text);
// The place behind the opening bracket or quote.
std::string_view FrontOf(Json value);
// Writes a member of the body, whether it is there or not.
void SetMember(Json body, std::string_view name, std::string value, JsonEdits& edits);
// Adds text before or after a string or a list of parts. `part`: how a part begins. False: the value is neither.
bool ExtendText(Json value, const SystemPrompt& wanted, std::string_view part, JsonEdits& edits);

// A list of messages, and the request's own system messages in it.
struct MessageList {
  std::vector<Json> all;
  size_t first_own = 0;
  size_t last_own = 0;
  size_t own = 0;

  explicit MessageList(Json list);
  // Removes the system messages, each with one comma.
  void RemoveOwn(JsonEdits& edits) const;
};

}  // namespace aurora::dialect
