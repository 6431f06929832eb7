// Which Capacity a model counts against, and what its provider counts. The data plane paces requests by these rules,
// and the control plane reports usage by them. Source: docs/reference/capacity.md. Thread: pure. Errors: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "shared/provider/types.h"

namespace aurora::provider {

// A model uses the pattern for which this is highest, and among equal ones the first. 0: the pattern does not match.
inline size_t PatternSpecificity(std::string_view pattern, std::string_view provider, std::string_view model) {
  if (!pattern.starts_with(provider) || !pattern.substr(provider.size()).starts_with('/')) {
    return 0;
  }
  pattern.remove_prefix(provider.size() + 1);
  if (!pattern.ends_with('*')) {
    return pattern == model ? SIZE_MAX : 0;
  }
  return model.starts_with(pattern.substr(0, pattern.size() - 1)) ? pattern.size() : 0;
}

constexpr bool CacheReadsAreFree(Type type) {
  return type == Type::kAnthropic || type == Type::kBedrock;
}

// Whether the tokens per minute leave out the output.
constexpr bool CountsOnlyInput(Type type) {
  return type == Type::kGemini || type == Type::kVertex;
}

}  // namespace aurora::provider
