// The rows of agent sessions, as frames between data planes and in a file. Source: proto/aurora/v1/sessions.proto.
// Thread: pure. Errors: nothing for bytes that are another frame or none.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/limits/sessions/table.h"

namespace aurora::limits {

struct SessionRows {
  std::vector<agent_sessions::Row> rows;
  uint64_t question = 0;
  uint64_t answers = 0;
  bool operator==(const SessionRows&) const = default;
};

std::string EncodeSessions(const SessionRows& frame);
std::optional<SessionRows> DecodeSessions(std::string_view bytes);

}  // namespace aurora::limits
