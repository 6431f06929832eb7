// Asks this node's data plane over HTTP on its metrics port, which is on the same machine.
// Thread: blocks, so only the worker's thread may call it. Bounds: kAskTimeout for each wait, kAnswerBytesMax.
// Errors: Unavailable if the data plane does not answer; Internal if the answer has another status than 200.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "shared/base/time.h"
#include "shared/config/hostport.h"

namespace aurora::traffic {

inline constexpr Duration kAskTimeout = Duration::Seconds(5);
inline constexpr size_t kAnswerBytesMax = 4 << 20;

// The body of the answer. `lines`: further headers of the request, each with CRLF.
absl::StatusOr<std::string> AskDataPlane(const config::HostPort& listen, std::string_view path,
                                         std::string_view method = "GET", std::string_view lines = "",
                                         std::string_view body = "");

}  // namespace aurora::traffic
