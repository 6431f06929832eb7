#include "dataplane/base/types/capacity.h"

#include "dataplane/base/types/snapshot.h"

namespace aurora::model {
namespace {

// 0: the pattern does not match.
size_t Specificity(std::string_view pattern, std::string_view provider, std::string_view model) {
  if (!pattern.starts_with(provider) || !pattern.substr(provider.size()).starts_with('/')) {
    return 0;
  }
  pattern.remove_prefix(provider.size() + 1);
  if (!pattern.ends_with('*')) {
    return pattern == model ? SIZE_MAX : 0;
  }
  return model.starts_with(pattern.substr(0, pattern.size() - 1)) ? pattern.size() : 0;
}

}  // namespace

uint32_t Catalog::FindCapacity(std::string_view provider, std::string_view model) const {
  uint32_t found = kNoCapacity;
  size_t best = 0;
  for (uint32_t i = 0; i < capacities.size(); ++i) {
    for (const std::string& pattern : capacities[i].models) {
      if (const size_t specificity = Specificity(pattern, provider, model); specificity > best) {
        best = specificity;
        found = i;
      }
    }
  }
  return found;
}

}  // namespace aurora::model
