// Caller: who sent a request. It is also known if the key is revoked or expired. Thread: a value.
#pragma once

#include <string_view>

#include "dataplane/base/types/types.h"

namespace aurora::admission {

struct Caller {
  const model::AuthKey* key = nullptr;  // null: unknown
  std::string_view user = {};           // from a JWT; valid until the next request of this loop
  bool by_claim = false;                // only the JWT may name the person
};

}  // namespace aurora::admission
