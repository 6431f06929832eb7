// Finds the token limit that fits beside the prompt, after a server has rejected the two together.
// Source: docs/reference/capabilities.md#a-token-limit-that-exceeds-the-context. The wordings of the servers are in
// tests/dataplane/translate/translator/context_room_test.cc. Thread: pure. Units: tokens.
// Always: the limit is only lowered, and never below kRoomMin.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "dataplane/translate/translator/fit.h"

namespace aurora::dialect {

// With less room, a response would often be cut off. The client then does better to shorten its conversation.
inline constexpr int64_t kRoomMin = 4096;

// Returns the token limit of a request in any protocol; 0: it has none.
int64_t TokenLimitOf(std::string_view body);

// `error` is the body of the response, or the start of a stream. 0: no lower limit would help.
int64_t RoomAfter(std::string_view error, std::string_view body);

// Returns the changes that lower the limit to `room`, and a thinking budget that would no longer fit into it.
std::vector<ParameterChange> LowerLimit(int64_t room, std::string_view body);

}  // namespace aurora::dialect
