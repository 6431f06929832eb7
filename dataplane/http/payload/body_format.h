// What a lenient parser may take a body for that is not valid JSON. Thread: pure.
#pragma once

#include <string_view>

namespace aurora::llm {

// Also after a byte order mark, in UTF-16, and whatever follows the object.
constexpr bool BeginsLikeJsonObject(std::string_view body) {
  constexpr std::string_view kSkipped("\0 \t\r\n\xEF\xBB\xBF\xFE\xFF", 10);
  const size_t brace = body.find_first_not_of(kSkipped);
  const size_t quote = body.find_first_not_of(kSkipped, brace + 1);
  return quote != std::string_view::npos && body[brace] == '{' && body[quote] == '"';
}

}  // namespace aurora::llm
