// Detour: finds out whether another node can serve a request that this one cannot.
// Source: docs/internals/reach.md#detours. Thread: one loop. Pure. Lifetime: one call; it is a view of the request.
// Each method requires Routing::may_detour, and that no two attempts race. If it returns true, it has named the path
// in the Outbox, and the stage returns Next::kLeaving.
#pragma once

#include "dataplane/proxy/exchange/outbox.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"

namespace aurora::exchange {

class Detour {
 public:
  Detour(ClientSide& client, Routing& routing) : client_(client), routing_(routing) {}

  // It comes before the filters and the limits, so that only the serving node runs them while the fault is known.
  bool AfterRouting(const Rejected& rejected, Outbox& out);
  bool BeforeFilters(Outbox& out);
  // A filter has blocked the request because its server was unavailable.
  bool AfterFilterFailure(Outbox& out);
  bool BeforeAttempt(Outbox& out);
  // The table of paths has changed while the attempt waits for a connection.
  bool WhileDialling(Outbox& out);
  bool AfterFailure(AttemptFailure failure, Outbox& out);

 private:
  bool Take(const detours::Path* path, Outbox& out) const;
  bool TakeForService(const detours::Path* path, Outbox& out) const;
  bool TakeForFilters(Instant suspected_since, Outbox& out);

  ClientSide& client_;
  Routing& routing_;
};

}  // namespace aurora::exchange
