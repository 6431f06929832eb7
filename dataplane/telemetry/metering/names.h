// The names of endpoints and outcomes in traffic.db and in the metrics. Thread: stateless. Errors: none; every
// enumerator has a name.
#pragma once

#include <string_view>

#include "dataplane/base/types/usage_record.h"

namespace aurora::metering {

constexpr std::string_view Name(model::Endpoint endpoint) {
  return model::NamesOf(endpoint).usage;
}

constexpr std::string_view Name(model::Outcome outcome) {
  switch (outcome) {
    case model::Outcome::kSuccess: return "success";
    case model::Outcome::kClientError: return "client_error";
    case model::Outcome::kRateLimited: return "rate_limited";
    case model::Outcome::kServerError: return "server_error";
    case model::Outcome::kTimeout: return "timeout";
    case model::Outcome::kConnectError: return "connect_error";
    case model::Outcome::kCancelled: return "cancelled";
    case model::Outcome::kRejected: return "rejected";
  }
  return "rejected";
}

}  // namespace aurora::metering
