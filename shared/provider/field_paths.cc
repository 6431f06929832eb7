#include "shared/provider/field_paths.h"

#include <algorithm>

namespace aurora::provider {
namespace {

// Aurora decides by these where a request goes, how it reads the response, and what it charges.
constexpr std::string_view kMeteredFields[] = {"model", "stream", "stream_options", "background", "anthropic_version"};

bool IsFieldName(std::string_view name) {
  const auto is_allowed = [](char c) {
    const bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    return is_letter || (c >= '0' && c <= '9') || c == '_' || c == '-' || c == '$';
  };
  return !name.empty() && std::ranges::all_of(name, is_allowed);
}

bool IsFieldPath(std::string_view path) {
  constexpr size_t kPathBytesMax = 128;
  if (path.empty() || path.size() > kPathBytesMax || path.ends_with('.')) {
    return false;
  }
  while (!path.empty()) {
    if (!IsFieldName(TakeFieldName(path))) {
      return false;
    }
  }
  return true;
}

}  // namespace

std::string_view TakeFieldName(std::string_view& path) {
  constexpr std::string_view kEachElement = "[*]";
  std::string_view name = path.substr(0, path.find('.'));
  path.remove_prefix(std::min(name.size() + 1, path.size()));
  if (name.ends_with(kEachElement)) {
    name.remove_suffix(kEachElement.size());
  }
  return name;
}

std::string CheckDroppedField(std::string_view path) {
  if (!IsFieldPath(path)) {
    return "is not allowed, want names of letters, digits, _, - and $ that are joined by dots, as in "
           "tools.function.strict, and at most 128 bytes";
  }

  const std::string_view first = TakeFieldName(path);
  if (std::ranges::contains(kMeteredFields, first)) {
    return "is not allowed, because routing and metering need " + std::string(first);
  }
  return "";
}

}  // namespace aurora::provider
