// What exchanges and forwarded requests share of the budget for bodies in flight. Thread: pure.
#pragma once

#include "dataplane/base/memory/body_budget.h"
#include "dataplane/proxy/admission/rejection.h"

namespace aurora::admission {

inline Rejection NoBodyMemory(memory::Grant grant) {
  if (grant == memory::Grant::kPersonFull) {
    return {{429, "body_memory_exceeded",
             "Your requests in flight use as much of this gateway's memory (server.limits.body_memory_bytes) as one "
             "person of an API key may. Send fewer requests at once.",
             ""},
            model::Outcome::kRateLimited,
            kRetrySoon};
  }
  if (grant == memory::Grant::kKeyFull) {
    return {
        {429, "body_memory_exceeded",
         "This API key's requests in flight use its whole share of this gateway's memory for bodies and connections "
         "(server.limits.body_memory_bytes). Send fewer requests at once.",
         ""},
        model::Outcome::kRateLimited,
        kRetrySoon};
  }
  return {
      {503, "gateway_busy",
       "This gateway's memory for bodies and connections (server.limits.body_memory_bytes) is used up. Try again.", ""},
      model::Outcome::kServerError,
      kRetrySoon};
}

// The same for a request of which nothing has been executed.
inline Rejection NoMemoryToBegin(memory::Grant grant) {
  Rejection rejection = NoBodyMemory(grant);
  if (rejection.error.status == 503) {
    rejection.headers = kRetryElsewhere;
  }
  return rejection;
}

}  // namespace aurora::admission
