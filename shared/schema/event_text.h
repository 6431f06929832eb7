// How an event is stored: its message and, for events of budgets, a last line with the same values as a JSON object.
// Earlier releases copy both as the message. Thread: stateless.
#pragma once

#include <string_view>

namespace aurora::schema {

struct EventText {
  std::string_view message;
  std::string_view details = {};  // "": there are none
};

inline EventText SplitEventText(std::string_view type, std::string_view stored) {
  const size_t end = stored.rfind("\n{");
  const bool has_details = type.starts_with("budget_") && end != std::string_view::npos && stored.ends_with('}');
  return has_details ? EventText{stored.substr(0, end), stored.substr(end + 1)} : EventText{stored};
}

}  // namespace aurora::schema
