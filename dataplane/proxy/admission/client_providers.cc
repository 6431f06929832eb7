#include "dataplane/proxy/admission/client_providers.h"

#include <algorithm>
#include <span>

namespace aurora::admission {
namespace {

// Many vendors share a protocol, so the protocol then does not say whose credential the client has sent.
const model::Provider* RivalOf(const model::Catalog& catalog, const model::Provider& provider) {
  const auto rival = std::ranges::find_if(catalog.providers, [&provider](const model::Provider& other) {
    return &other != &provider && other.client_credential && other.dialect == provider.dialect;
  });
  return rival == catalog.providers.end() ? nullptr : &*rival;
}

}  // namespace

Rejection ClientCredentialRequired(const model::Provider& provider, memory::Arena& arena) {
  return ClientError(400, "client_credential_required",
                     arena.Join({"Provider '", provider.name,
                                 "' needs your own credential. Call it in its own protocol, with that credential in "
                                 "Authorization and the Aurora key in x-aurora-key."}));
}

Rejected SelectClientProvider(const model::Catalog& catalog, const ClientCredential& credential, routing::Route& route,
                              memory::Arena& arena) {
  const model::Provider& first = catalog.providers[route.candidates[0].provider];
  const model::Provider* chosen = nullptr;
  routing::Route rest = route;
  rest.count = 0;
  for (const routing::Candidate& target : std::span(route.candidates).first(route.count)) {
    if (const model::Provider& each = catalog.providers[target.provider]; each.client_credential) {
      const bool meant = credential.pinned == routing::kNoModel ? each.dialect == provider::FamilyOf(credential.dialect)
                                                                : credential.pinned == target.provider;
      if (!credential.present || !meant) {
        continue;
      }
      if (const model::Provider* rival = credential.pinned == routing::kNoModel ? RivalOf(catalog, each) : nullptr) {
        return ClientError(400, "provider_needed",
                           arena.Join({"Name the provider of your credential in the header x-aurora-provider: ",
                                       each.name, " or ", rival->name, "."}));
      }
      chosen = &each;
    }
    rest.candidates[rest.count++] = target;
  }
  if (rest.count == 0 || rest.RoleAt(0) != model::TargetRole::kRegular) {
    return ClientCredentialRequired(first, arena);
  }
  if (chosen != nullptr && rest.alias == nullptr) {
    std::stable_partition(
        rest.candidates.begin(), rest.candidates.begin() + rest.count,
        [&](const routing::Candidate& target) { return &catalog.providers[target.provider] == chosen; });
  }
  route = rest;
  return std::nullopt;
}

const routing::Candidate* FirstBilledTarget(const model::Catalog& catalog, const routing::Route& route) {
  for (const routing::Candidate& target : std::span(route.candidates).first(route.count)) {
    if (!catalog.providers[target.provider].client_credential) {
      return &target;
    }
  }
  return nullptr;
}

}  // namespace aurora::admission
