// Placeholders for the targets of aliases with the strategy "latency" that no provider lists. Measurements are kept by
// slot, and a placeholder gives such a target one. Thread: pure.
// Always: they are the last of Catalog::models, sorted by provider and id. They are disabled, and no name leads to
// them.
#pragma once

#include <algorithm>
#include <string_view>
#include <utility>

#include "dataplane/base/types/snapshot.h"

namespace aurora::model {

inline bool IsPlaceholder(const Model& model) {
  return !model.enabled && !model.registered && model.upstream_id.empty();
}

// kNoSlot: the model has no placeholder.
inline Slot UnlistedSlot(const Catalog& catalog, uint32_t provider, std::string_view id) {
  const auto found = std::partition_point(catalog.models.begin(), catalog.models.end(), [&](const Model& model) {
    return !IsPlaceholder(model) ||
           std::pair(model.provider_index, std::string_view(model.id)) < std::pair(provider, id);
  });
  return found != catalog.models.end() && found->provider_index == provider && found->id == id ? found->slot : kNoSlot;
}

}  // namespace aurora::model
