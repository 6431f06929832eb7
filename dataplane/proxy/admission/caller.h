// Caller: who sent a request. It is also known if the key is revoked or expired. Thread: a value.
#pragma once

#include <string_view>

#include "dataplane/base/types/types.h"

namespace aurora::policy {
struct TokenClaims;
}

namespace aurora::admission {

struct Caller {
  const model::AuthKey* key = nullptr;         // null: unknown
  std::string_view user = {};                  // from a JWT; valid until the next request of this loop
  bool by_claim = false;                       // only the JWT may name the person
  const policy::TokenClaims* token = nullptr;  // valid like `user`; null: it sent an API key
  std::string_view mcp_path = {};              // an input of Authenticate, without which a token for MCP is rejected
};

}  // namespace aurora::admission
