// Causes: the latest failure of each provider and credential on one loop, so that a status can say why it is not
// healthy. No routing decision depends on it. Thread: one loop. Time: passed in, monotonic.
// Bounds: one entry for each provider and credential that has failed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "dataplane/base/types/types.h"
#include "shared/base/time.h"

namespace aurora::health {

// Those from kRateLimited on belong to a credential.
enum class Cause : uint8_t {
  kConnectError,
  kTimeout,
  kConnectionLost,
  kInvalidResponse,
  kServerError,
  kModelFailed,
  kRateLimited,
  kCredentialRejected,
  kNoCredit,
  kForbidden,
};

// Returns the name that the admin API uses.
std::string_view NameOf(Cause cause);

struct Incident {
  Cause cause = Cause::kServerError;
  int status = 0;  // 0: there was no response
  Instant at = {};
  std::string model = {};
  std::string detail = {};
};

class Causes {
 public:
  // This equals the time over which the admin API judges a provider's health.
  static constexpr Duration kRemembered = Duration::Seconds(900);

  // `credential` is null if the provider has none.
  void Failed(const model::Provider& provider, const model::Credential* credential, Incident incident);
  void Accepted(const model::Credential& credential) { credentials_.erase(credential.slot); }

  // These return null without a recent failure. A credential whose secret was replaced has none.
  const Incident* Of(const model::Provider& provider, Instant now) const;
  const Incident* Of(const model::Credential& credential, Instant now) const;

 private:
  struct OfCredential {
    Incident incident;
    size_t secret_hash = 0;
  };

  std::map<model::Slot, Incident> providers_;
  std::map<model::Slot, OfCredential> credentials_;
};

}  // namespace aurora::health
