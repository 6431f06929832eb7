// The header anthropic-beta, which some providers take in the body. Thread: pure.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "shared/http/message.h"

namespace aurora::heads {

// Its values, separated by commas and blanks. Each of the `lines` ends with CRLF.
inline std::string AnthropicBetas(std::string_view lines) {
  constexpr std::string_view kName = "anthropic-beta:";
  std::string values;
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, lines.find('\r'));
    if (http::StartsWithIgnoreCase(line, kName)) {
      values.append(line.substr(kName.size())).append(",");
    }
    lines.remove_prefix(std::min(line.size() + 2, lines.size()));
  }
  return values;
}

}  // namespace aurora::heads
