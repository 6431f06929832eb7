#include "dataplane/routing/detours/table.h"

#include <algorithm>

#include "dataplane/routing/health/ids.h"
#include "shared/base/lower_case.h"

namespace aurora::detours {

uint32_t ModelHash(std::string_view name) {
  return static_cast<uint32_t>(health::IdBelow(0, Utf8ToLower(name)));
}

bool ProviderNames::Includes(std::string_view model) const {
  const size_t slash = model.find('/');
  if (slash != std::string_view::npos && Utf8ToLower(model.substr(0, slash)) == provider) {
    return true;
  }
  return std::ranges::binary_search(models, ModelHash(model));
}

bool Path::HasConfirmedHop() const {
  return std::ranges::any_of(hops, &Hop::confirmed);
}

}  // namespace aurora::detours
