#include "dataplane/routing/health/causes.h"

#include <array>
#include <functional>
#include <utility>

namespace aurora::health {
namespace {

// An account's access token changes after every 401, while its secret stays the same.
size_t HashOfSecret(const model::Credential& credential) {
  return credential.account == nullptr ? std::hash<std::string>()(credential.header_lines) : 0;
}

}  // namespace

std::string_view NameOf(Cause cause) {
  constexpr auto kNames = std::to_array<std::string_view>(
      {"connect_error", "timeout", "connection_lost", "invalid_response", "server_error", "model_failed",
       "rate_limited", "credential_rejected", "no_credit", "forbidden"});
  static_assert(static_cast<size_t>(Cause::kForbidden) + 1 == kNames.size());
  return kNames[static_cast<size_t>(cause)];
}

void Causes::Failed(const model::Provider& provider, const model::Credential* credential, Incident incident) {
  if (credential != nullptr && incident.cause >= Cause::kRateLimited) {
    credentials_[credential->slot] = {incident, HashOfSecret(*credential)};
  }

  // A 403 often concerns one request, and does not count against the provider's health.
  if (incident.cause != Cause::kForbidden) {
    providers_[provider.slot] = std::move(incident);
  }
}

const Incident* Causes::Of(const model::Provider& provider, Instant now) const {
  const auto found = providers_.find(provider.slot);
  return found != providers_.end() && now - found->second.at < kRemembered ? &found->second : nullptr;
}

const Incident* Causes::Of(const model::Credential& credential, Instant now) const {
  const auto found = credentials_.find(credential.slot);
  if (found == credentials_.end() || found->second.secret_hash != HashOfSecret(credential)) {
    return nullptr;
  }
  return now - found->second.incident.at < kRemembered ? &found->second.incident : nullptr;
}

}  // namespace aurora::health
