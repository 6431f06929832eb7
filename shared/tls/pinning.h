// Public key pinning, as in RFC 7469 and curl's --pinnedpubkey. Thread: that of the context.
#pragma once

#include <string>

#include "shared/tls/context.h"

namespace aurora::tls {

// Makes handshakes succeed only with a server that holds the key whose SubjectPublicKeyInfo has this SHA-256. Issuer,
// names and dates are then irrelevant. `sha256` must outlive the context's sessions.
void TrustOnlyKey(ClientContext& context, std::string* sha256);

// Returns true if a handshake has failed because the server has another key.
bool IsOtherKey(const absl::Status& status);

}  // namespace aurora::tls
