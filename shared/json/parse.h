// nlohmann's parser, compiled once: each unit that calls it directly takes seconds longer. Not for the request path.
// Thread: pure functions. Errors: the result is_discarded() if the text is not JSON.
#pragma once

#include <string_view>

#include <nlohmann/json.hpp>

namespace aurora {

nlohmann::json ParseJson(std::string_view text, const nlohmann::json::parser_callback_t& filter = nullptr);
// Keeps the order of members.
nlohmann::ordered_json ParseOrderedJson(std::string_view text);

}  // namespace aurora
