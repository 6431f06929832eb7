// Workload identity federation: a token that the machine's platform provides is exchanged for an access token.
// Source: "Access token request with a federated credential" of Microsoft's identity platform; Google's AIP-4117 and
// RFC 8693. Thread: pure; the caller provides files, variables and connections.
// Errors: they name what is missing, never a secret.
#pragma once

#include <string_view>

#include "absl/status/statusor.h"
#include "dataplane/snapshot/cloud_auth/identity.h"

namespace aurora::accounts {

// Azure's, from the variables that AKS sets in a pod.
absl::StatusOr<Token> FetchWorkloadIdentity(const model::TokenAccount& account, const IdentityTools& tools);

// Whether this Google credential file of type external_account can be used.
absl::Status CheckExternalAccount(std::string_view file);
// Requires: account.secret is such a file.
absl::StatusOr<Token> FetchExternalAccount(const model::TokenAccount& account, const IdentityTools& tools);

}  // namespace aurora::accounts
