// Google accepts a model as "models/NAME" and as "projects/…/models/NAME" too. Thread: pure.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/base/types/snapshot.h"

namespace aurora::model {

constexpr std::string_view WithoutGooglePath(std::string_view model) {
  constexpr std::string_view kModels = "models/";
  const bool path = model.starts_with(kModels) || model.starts_with("projects/") || model.starts_with("publishers/");
  const size_t at = path ? model.rfind(kModels) : std::string_view::npos;
  return at == std::string_view::npos ? model : model.substr(at + kModels.size());
}

// The path stays if the provider lists the model with it, as llama.cpp does.
inline std::string_view NameAt(const Catalog& catalog, const Provider& provider, std::string_view model) {
  const std::string_view plain = WithoutGooglePath(model);
  const bool listed =
      plain != model && catalog.model_by_qualified_name.contains(provider.name + "/" + std::string(model));
  return listed ? model : plain;
}

}  // namespace aurora::model
