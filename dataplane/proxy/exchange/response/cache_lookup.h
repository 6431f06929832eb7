// CacheLookup: the part of the response cache in one exchange (dataplane/cache/use.h). It finds a response that takes
// the place of the provider's, or stores the one that the client gets. Source: docs/caching.md.
// Thread: one loop. Pure. Always: only a complete response of the first target is stored, because the key names that
// target.
#pragma once

#include <memory>

#include "dataplane/cache/use.h"
#include "dataplane/proxy/admission/rejection.h"
#include "dataplane/proxy/exchange/response/client_response.h"
#include "dataplane/translate/translator/translation.h"

namespace aurora::exchange {

class CacheLookup {
 public:
  // Requires Context::cache. Rejects a request that accepts only a cached response, if there is none.
  admission::Rejected Find(const Context& context, const cache::Question& question, ClientResponse& client,
                           model::UsageRecord& record);
  // False: the cache has no part in this request.
  bool active() const { return use_ != nullptr; }
  bool hit() const { return active() && use_->found() != nullptr; }
  // Requires hit().
  void Respond(ClientResponse& client, Outbox& out) const;

  // The following methods require active().

  // The first target's response begins. `decompressed`: the client gets it without its Content-Encoding.
  void Copy(const http::Head& head, bool decompressed, ClientResponse& client);
  // The exchange is settled. `translation` is null if the request was relayed.
  void Store(const Context& context, const routes::RouteInfo& route, const model::UsageRecord& record,
             const translation::Translation* translation, const ClientResponse& client);

 private:
  std::unique_ptr<cache::Use> use_;
};

}  // namespace aurora::exchange
