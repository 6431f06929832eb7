// Adds an instruction for the model to a request whose messages were read. Thread: pure.
#pragma once

#include <algorithm>
#include <string_view>

#include "dataplane/translate/ir/message.h"
#include "dataplane/translate/ir/text.h"

namespace aurora::dialect {

// The text follows the leading system messages.
inline void Instruct(std::string_view text, Request& request) {
  const auto at = static_cast<ptrdiff_t>(LeadingSystem(request));
  request.Add(Role::kSystem, 0);
  request.Add(BlockKind::kText).text = text;
  std::rotate(request.messages.begin() + at, request.messages.end() - 1, request.messages.end());
}

// OpenAI's models read the description of a response format, for which other protocols have no field.
inline void DescribeFormat(Json description, Request& request, memory::Arena& arena) {
  if (!description.text().empty() && !request.messages.empty()) {
    Instruct(arena.Join({"About the format of your response: ", description.text()}), request);
  }
}

}  // namespace aurora::dialect
