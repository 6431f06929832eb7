// Writes a query, or a body of the type application/x-www-form-urlencoded. Thread: pure.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

#include "shared/http/url.h"

namespace aurora::http {

// A parameter without a value is left out.
inline std::string EncodeForm(std::initializer_list<std::pair<std::string_view, std::string_view>> parameters) {
  std::string form;
  const auto append = [&form](std::string_view part) { form += part; };
  for (const auto& [name, value] : parameters) {
    if (!value.empty()) {
      form += form.empty() ? "" : "&";
      PercentEncode(name, append);
      form += '=';
      PercentEncode(value, append);
    }
  }
  return form;
}

}  // namespace aurora::http
