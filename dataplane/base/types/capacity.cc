#include "dataplane/base/types/capacity.h"

#include "dataplane/base/types/snapshot.h"
#include "shared/provider/quota_rules.h"

namespace aurora::model {

uint32_t Catalog::FindCapacity(std::string_view provider, std::string_view model) const {
  uint32_t found = kNoCapacity;
  size_t best = 0;
  for (uint32_t i = 0; i < capacities.size(); ++i) {
    for (const std::string& pattern : capacities[i].models) {
      if (const size_t specificity = provider::PatternSpecificity(pattern, provider, model); specificity > best) {
        best = specificity;
        found = i;
      }
    }
  }
  return found;
}

}  // namespace aurora::model
