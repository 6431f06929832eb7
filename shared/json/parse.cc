#include "shared/json/parse.h"

namespace aurora {

nlohmann::json ParseJson(std::string_view text, const nlohmann::json::parser_callback_t& filter) {
  return nlohmann::json::parse(text, filter, false);
}

nlohmann::ordered_json ParseOrderedJson(std::string_view text) {
  return nlohmann::ordered_json::parse(text, nullptr, false);
}

}  // namespace aurora
