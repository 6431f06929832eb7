// CacheSearch: the stage that looks for the response in the cache, and serves it once the limits have allowed that.
// Source: docs/guides/caching.md.
// Thread: one loop. Pure. Lifetime: one step.
#pragma once

#include <string>

#include "dataplane/proxy/exchange/next.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"
#include "dataplane/proxy/exchange/state/waiting.h"

namespace aurora::exchange {

class CacheSearch {
 public:
  CacheSearch(ClientSide& client, Routing& routing, Waiting& waiting)
      : context_(client.context()),
        client_(client),
        routing_(routing),
        attempts_(routing.attempts),
        waiting_(waiting) {}

  Next Search(Outbox& out);
  Next Respond(Outbox& out);

 private:
  std::string KeyOfPolicy() const;

  Context& context_;
  ClientSide& client_;
  Routing& routing_;
  Attempts& attempts_;
  Waiting& waiting_;
};

}  // namespace aurora::exchange
