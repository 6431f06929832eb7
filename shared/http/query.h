// Reads the parameters of a URL's query, as they are written. Thread: pure. Bounds: linear in the query.
#pragma once

#include <algorithm>
#include <optional>
#include <string_view>

namespace aurora::http {

struct QueryParameter {
  std::string_view text;  // "name=value"
  std::string_view name;
  std::optional<std::string_view> value;  // absent: it has no '='
};

// Removes the first parameter from `query`.
inline QueryParameter TakeParameter(std::string_view& query) {
  const std::string_view text = query.substr(0, query.find('&'));
  query.remove_prefix(std::min(text.size() + 1, query.size()));
  const size_t equals = text.find('=');
  if (equals == std::string_view::npos) {
    return {text, text, std::nullopt};
  }
  return {text, text.substr(0, equals), text.substr(equals + 1)};
}

// The first value of this name; "": there is none.
inline std::string_view ParameterValue(std::string_view query, std::string_view name) {
  while (!query.empty()) {
    if (const QueryParameter parameter = TakeParameter(query); parameter.name == name && parameter.value.has_value()) {
      return *parameter.value;
    }
  }
  return {};
}

}  // namespace aurora::http
