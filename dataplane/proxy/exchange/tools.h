// Tools: the parsers and digests of one loop. They are built once, so that no request has to allocate them.
// Thread: one loop.
#pragma once

#include "dataplane/translate/clouds/refusals.h"
#include "dataplane/translate/translator/translate.h"
#include "dataplane/http/payload/json_parser.h"
#include "dataplane/http/payload/json_scan.h"
#include "shared/crypto/sha256.h"

namespace aurora::policy {
class JwtReader;
}

namespace aurora::exchange {

struct Tools {
  crypto::Sha256 sha256;
  llm::JsonParser json;
  // Set within one callback: a job has scanned the body of the current request, so `json` need not.
  const llm::RequestScan* scanned = nullptr;
  dialect::Workspace translation;
  clouds::RefusalMemory refusals;  // of the native routes that this loop has tried
  policy::JwtReader* jwt = nullptr;  // null: clients send API keys only
  bool stores_responses = false;     // server.kept_responses_bytes is set
};

}  // namespace aurora::exchange
