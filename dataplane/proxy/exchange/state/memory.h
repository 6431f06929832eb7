// How a request is counted against the budget for bodies in flight.
// Source: docs/internals/adr/0023-bodies-in-flight.md. Thread: one loop. Pure. Units: bytes.
#pragma once

#include <cstdint>

#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"

namespace aurora::exchange {

struct Upstream;  // dataplane/proxy/exchange/state/upstream.h

// A request exists as it was received, as a filter or a translation has changed it, and in the socket's write queue.
inline constexpr uint64_t kRequestCopies = 3;

// Counts a request that has not been sent, its filters and `more` against the budget.
Rejected FitMemory(ClientSide& client, const Routing& routing, uint64_t more = 0);
// Makes the request hold `total` of the budget, unless it holds that already or is too small to count.
Rejected GrowMemory(ClientSide& client, uint64_t total);
// Returns the size of the request and of the copies that filters and translations hold. The write queue is charged to
// its connection.
uint64_t KeptBytes(const ClientSide& client, const Routing& routing, const Upstream& upstream);

}  // namespace aurora::exchange
