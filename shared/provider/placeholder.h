// Texts that stand where a key belongs because nobody put the value of a variable there. Thread: stateless.
#pragma once

#include <string_view>

namespace aurora::provider {

// "${NAME}", "$NAME" and "os.environ/NAME": other programs replace them, a gateway would send the text itself.
constexpr bool NamesVariable(std::string_view api_key) {
  if (api_key.starts_with("os.environ/") || api_key.starts_with("env.") || api_key.starts_with("{env.") ||
      (api_key.starts_with("${") && api_key.ends_with('}'))) {
    return true;
  }
  return api_key.size() > 1 && api_key.front() == '$' &&
         api_key.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_", 1) == std::string_view::npos;
}

}  // namespace aurora::provider
