// AttemptState: what an Exchange knows about its attempts at providers.
// Thread: one loop. Always: provider and credential point into the request's snapshot.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "dataplane/base/types/types.h"
#include "dataplane/routing/router/route.h"
#include "dataplane/translate/translator/translation.h"
#include "shared/base/time.h"

namespace aurora::exchange {

// Why an attempt failed.
enum class AttemptFailure : uint8_t {
  kNone, kConnect, kReset, kConnectTimeout, kFirstByteTimeout, kRateLimited, kServerError, kBadResponse,
};

struct AttemptState {
  routing::Route route;
  const model::Provider* provider = nullptr;
  const model::Credential* credential = nullptr;
  Instant dialled;          // time of the first dial
  Instant written;          // time of the latest write of the request
  Duration pause;           // what the provider asked for before the next try
  uint32_t current = 0;     // index in route.candidates
  uint32_t tried = 0;       // bit mask: credentials of the current provider that got a 429
  int8_t credential_index = -1;
  uint8_t account = 0;      // index of the credential whose account is asked, for requests that belong to one
  uint8_t count = 0;        // attempts started
  uint8_t blamed = 0;       // bit mask: candidates whose circuit breaker this call has counted against
  uint8_t writes = 0;       // requests written to a provider
  uint8_t redirects = 0;    // redirects followed
  AttemptFailure last = AttemptFailure::kNone;
  bool active = false;      // a connection is being dialled or was taken for this request
  bool reused = false;
  bool stale_used = false;  // a stale pooled connection has been replaced; that happens once and counts as no retry
  bool interim = false;     // the response now being read is a 1xx
  bool resting = false;     // sent although the credential is in its cooldown, because no other was ready
  uint32_t failures = 0;    // four bits for each candidate: the AttemptFailure after which the request went on
  std::unique_ptr<translation::Translation> translation;  // null: client and provider speak the same protocol
  std::unique_ptr<steps::Calls> calls;  // while phase is kFetch or kCalls
  std::unique_ptr<std::string> location;  // path and query that the latest redirect named
};

}  // namespace aurora::exchange
