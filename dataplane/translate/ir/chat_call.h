// ChatCall: one element of `tool_calls` in a response of Chat Completions, as translations and guardrails read it.
// Thread: pure. Lifetime: as dataplane/base/json/json.h.
#pragma once

#include <cstdint>
#include <string_view>

#include "dataplane/base/json/json.h"

namespace aurora::dialect {

struct ChatCall {
  uint32_t key = 0;  // its index, or else its position in the list
  bool custom = false;
  Json id;
  std::string_view name;  // with its escapes
  Json arguments;
};

inline ChatCall ReadChatCall(Json call, uint32_t position) {
  // Snowflake writes both members, one of them empty.
  const bool custom = call["custom"] && (!call["function"] || call["type"].text() == "custom");
  const Json body = call[custom ? "custom" : "function"];
  return {.key = static_cast<uint32_t>(call["index"].Int().value_or(position) & 0xffffff),
          .custom = custom,
          .id = call["id"],
          .name = body["name"].text(),
          .arguments = body[custom ? "input" : "arguments"]};
}

// For a piece whose id differs from that of the open call. Some servers send the id after the name, and some change it
// with the pieces of the arguments.
constexpr bool OtherIdBeginsCall(bool call_has_id, bool piece_has_name, bool piece_has_arguments) {
  return piece_has_name || (call_has_id && !piece_has_arguments);
}

}  // namespace aurora::dialect
