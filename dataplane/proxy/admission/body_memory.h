// What exchanges and forwarded requests share of the budget for bodies in flight. Thread: pure.
#pragma once

#include <cstdint>

#include "dataplane/base/memory/body_budget.h"
#include "dataplane/base/types/types.h"
#include "dataplane/proxy/admission/rejection.h"

namespace aurora::admission {

// Identifies a key wherever a resource is divided between keys.
inline uint32_t ShareOf(const model::SecretHash& key) {
  return uint32_t{key[1]} << 16U | uint32_t{key[2]} << 8U | key[3];
}

inline Rejection NoBodyMemory(memory::Grant grant) {
  if (grant == memory::Grant::kKeyFull) {
    return {{429, "body_memory_exceeded",
             "This API key's requests in flight use its whole share of this gateway's memory for bodies "
             "(server.limits.body_memory_bytes). Send fewer large requests at once.",
             ""},
            model::Outcome::kRateLimited,
            kRetrySoon};
  }
  return {{503, "gateway_busy",
           "This gateway's memory for bodies in flight (server.limits.body_memory_bytes) is used up. Try again.", ""},
          model::Outcome::kServerError,
          kRetrySoon};
}

}  // namespace aurora::admission
