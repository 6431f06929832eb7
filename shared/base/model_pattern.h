// The patterns by which keys and budgets name models: "model", "provider/model" or "provider/". A trailing '*' matches
// by prefix. Thread: stateless.
#pragma once

#include <string_view>

namespace aurora {

constexpr bool IsModelNameChar(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '.' ||
         c == '_' || c == ':' || c == '/' || c == '@' || c == '+';
}

constexpr std::string_view WithoutStar(std::string_view pattern) {
  return pattern.substr(0, pattern.size() - (pattern.ends_with('*') ? 1 : 0));
}

inline bool ModelMatches(std::string_view pattern, std::string_view provider, std::string_view model) {
  if (pattern.empty()) {
    return false;
  }
  const bool prefix = pattern.back() == '*';
  pattern.remove_suffix(prefix ? 1 : 0);
  if (prefix ? model.starts_with(pattern) || provider.starts_with(pattern) : model == pattern) {
    return true;
  }
  if (provider.empty() || !pattern.starts_with(provider) || !pattern.substr(provider.size()).starts_with('/')) {
    return false;
  }
  pattern.remove_prefix(provider.size() + 1);
  return prefix ? model.starts_with(pattern) : pattern.empty() || model == pattern;
}

}  // namespace aurora
