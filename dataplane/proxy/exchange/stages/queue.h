// Queue: the stage in which a request waits for room at a provider. Source: docs/reference/capacity.md.
// Thread: one loop. Pure. Lifetime: one step.
#pragma once

#include "dataplane/proxy/exchange/next.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"
#include "dataplane/proxy/exchange/state/upstream.h"
#include "dataplane/proxy/exchange/state/waiting.h"

namespace aurora::exchange {

class Queue {
 public:
  Queue(ClientSide& client, Routing& routing, const Upstream& upstream, Waiting& waiting)
      : context_(client.context()),
        client_(client),
        routing_(routing),
        attempts_(routing.attempts),
        upstream_(upstream),
        waiting_(waiting) {}

  // Gives up the attempt that has found its target full. Another one begins at the first target that has room.
  Next Enter(Outbox& out);

 private:
  Next Wait(size_t choices, Duration patience, Outbox& out);
  Next OnDecision(Outbox& out);

  Context& context_;
  ClientSide& client_;
  Routing& routing_;
  Attempts& attempts_;
  const Upstream& upstream_;
  Waiting& waiting_;
};

}  // namespace aurora::exchange
