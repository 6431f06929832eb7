// The name and version of a client's program, as the request log records them. Source: RFC 9110, section 10.1.5.
// Thread: pure. Bounds: the result has at most 48 printable ASCII characters.
#pragma once

#include <string_view>

namespace aurora::heads {

// Returns the beginning of a User-Agent header, such as "claude-cli/2.1.3" or "OpenAI/Python 2.8.0". The rest describes
// the user's machine and is left out.
std::string_view ClientProgram(std::string_view user_agent);

}  // namespace aurora::heads
