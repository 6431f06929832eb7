// Hedging: the stage that lets a second attempt race a slow one, and reads the response of the slow one meanwhile. The
// first content wins. Source: docs/reference/routing.md#hedging, docs/reference/pools.md.
// Thread: one loop. Pure. Lifetime: one step.
#pragma once

#include <string_view>

#include "dataplane/proxy/exchange/attempts/race.h"
#include "dataplane/proxy/exchange/next.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"
#include "dataplane/proxy/exchange/state/upstream.h"
#include "dataplane/proxy/exchange/state/waiting.h"

namespace aurora::exchange {

class Hedging {
 public:
  Hedging(ClientSide& client, Routing& routing, Upstream& upstream, Waiting& waiting)
      : context_(client.context()),
        client_(client),
        routing_(routing),
        attempts_(routing.attempts),
        upstream_(upstream),
        waiting_(waiting) {}

  // Is called when the hedge is due.
  Next Begin(Outbox& out);
  // These are the events of the parked connection.
  Next OnHead(const http::Head& head, Outbox& out);
  Next OnBody(std::string_view bytes, Outbox& out);
  Next OnEnd(Outbox& out);

 private:
  bool IsSilent() const;
  bool MayCallOtherTarget() const;
  Race race() const { return {client_, routing_, upstream_, waiting_}; }

  Context& context_;
  ClientSide& client_;
  Routing& routing_;
  Attempts& attempts_;
  Upstream& upstream_;
  Waiting& waiting_;
};

}  // namespace aurora::exchange
