// Tells from the row of an uploaded file which guardrails have checked it. Thread: any.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "dataplane/objects/registry/registry.h"

namespace aurora::objects {

inline bool WasCheckedAtUpload(const Registry& registry, std::string_view provider, std::string_view id,
                               uint64_t guardrail) {
  // The registry also returns similar ids, and those of other providers. They may be other files.
  const ObjectPtr file = registry.Find(provider, id);
  const bool same = file != nullptr && file->id == id && file->provider == provider;
  return same && std::ranges::count(file->checked_by, guardrail) > 0;
}

}  // namespace aurora::objects
