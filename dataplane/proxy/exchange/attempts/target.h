// What the current target of a request is asked, and how it appears in the usage row.
// Thread: one loop. Pure. Lifetime: the results refer to the request and the catalog.
#pragma once

#include "dataplane/proxy/exchange/attempts/upstream_request.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"
#include "dataplane/proxy/exchange/state/upstream.h"

namespace aurora::exchange {

// Names the current target in the usage row. `attempt` is null if none has begun, so that no credential is named.
void RecordTarget(ClientSide& client, const Attempts& attempts, const Attempt* attempt);

// These three require that an attempt has begun.
Destination DestinationOf(const ClientSide& client, const Attempts& attempts);
inline UpstreamRequest UpstreamRequestOf(const ClientSide& client, const Attempts& attempts, const Attempt& attempt) {
  return {client.context(),          client.request,  DestinationOf(client, attempts),
          attempt.translation.get(), client.record(), client.tracer};
}
translation::Task TranslationTaskOf(const ClientSide& client, const Routing& routing);

}  // namespace aurora::exchange
