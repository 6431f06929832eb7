// Turns the state of a request into the inputs of those who decide about it: Admit, the filters and the limits.
// Thread: one loop. Pure. Lifetime: the results refer to the request, so they are invalid once it has changed.
#pragma once

#include "dataplane/proxy/admission/admit.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"

namespace aurora::exchange {

// Returns the facts that both kinds of relayed requests have. The caller adds what selects the targets.
admission::RequestFacts FactsOf(const ClientSide& client);

// Returns what the filters of `target` see.
steps::Request FilterInputOf(ClientSide& client, const Routing& routing, const routing::Candidate& target);
// The same for the current target.
inline steps::Request FilterInputOf(ClientSide& client, const Routing& routing) {
  return FilterInputOf(client, routing, routing.attempts.target());
}

// Returns what the request is expected to cost. `cached`: its response comes from the cache, or may.
admission::Demand DemandOf(ClientSide& client, Routing& routing, bool cached);

}  // namespace aurora::exchange
