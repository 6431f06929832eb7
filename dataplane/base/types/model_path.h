// Google accepts a model as "models/NAME" and as "projects/…/models/NAME" too. Thread: pure.
#pragma once

#include <string_view>

namespace aurora::model {

constexpr std::string_view WithoutGooglePath(std::string_view model) {
  constexpr std::string_view kModels = "models/";
  const bool path = model.starts_with(kModels) || model.starts_with("projects/") || model.starts_with("publishers/");
  const size_t at = path ? model.rfind(kModels) : std::string_view::npos;
  return at == std::string_view::npos ? model : model.substr(at + kModels.size());
}

}  // namespace aurora::model
