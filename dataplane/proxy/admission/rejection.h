// Rejection: the error that ends a request, and how the request is counted.
// Thread: a value. Lifetime: the texts are constants, or lie in the loop's arena.
#pragma once

#include <optional>
#include <string_view>

#include "dataplane/base/types/usage_record.h"
#include "dataplane/http/payload/errors.h"

namespace aurora::admission {

struct Rejection {
  llm::ApiError error;
  model::Outcome outcome = model::Outcome::kClientError;
  std::string_view headers = {};  // such as Retry-After, each with CRLF; a transport without headers ignores them
};

// The result of a check. Empty: the request may proceed.
using Rejected = std::optional<Rejection>;

// The request itself is wrong.
inline Rejection ClientError(int status, std::string_view code, std::string_view message, std::string_view param = {}) {
  return {{status, code, message, param}, model::Outcome::kClientError};
}

// The policy does not allow the request.
inline Rejection Forbidden(std::string_view code, std::string_view message, std::string_view param = {}) {
  return {{403, code, message, param}, model::Outcome::kRejected};
}

inline constexpr std::string_view kRetrySoon = "Retry-After: 1\r\n";
// The same for a request that an overloaded node has not begun. A peer that has offloaded it then serves it itself.
inline constexpr std::string_view kRetryElsewhere = "Retry-After: 1\r\nx-aurora-not-executed: busy\r\n";

// This node cannot serve the request now, but may soon.
inline Rejection Unavailable(std::string_view code, std::string_view message) {
  return {{503, code, message, ""}, model::Outcome::kServerError, kRetrySoon};
}

}  // namespace aurora::admission
