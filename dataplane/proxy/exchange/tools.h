// Tools: the parsers and digests of one loop. They are built once, so that no request has to allocate them.
// Thread: one loop.
#pragma once

#include "dataplane/translate/translator/translate.h"
#include "dataplane/http/payload/json_parser.h"
#include "shared/crypto/sha256.h"

namespace aurora::policy {
class JwtReader;
}

namespace aurora::exchange {

struct Tools {
  crypto::Sha256 sha256;
  llm::JsonParser json;
  dialect::Workspace translation;
  policy::JwtReader* jwt = nullptr;  // null: clients send API keys only
};

}  // namespace aurora::exchange
