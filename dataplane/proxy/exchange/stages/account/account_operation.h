// AccountOperation: the stage that admits a request whose path or stored object selects the provider, and gives it its
// targets.
// Thread: one loop. Pure. Lifetime: one step.
#pragma once

#include <optional>

#include "dataplane/proxy/exchange/next.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"

namespace aurora::exchange {

class AccountOperation {
 public:
  AccountOperation(ClientSide& client, Routing& routing)
      : context_(client.context()), client_(client), routing_(routing), attempts_(routing.attempts) {}

  Next Route(Outbox& out);
  // The body has been replaced, so its models are checked again at the same provider.
  Next Reroute();

 private:
  Rejected FindProviderAndAdmit();
  Rejected FindProvider();
  std::optional<admission::NamedModels> ReadModels();
  Rejected Admit(const std::optional<admission::NamedModels>& unchecked, admission::Unpriced unpriced);

  Context& context_;
  ClientSide& client_;
  Routing& routing_;
  Attempts& attempts_;
};

}  // namespace aurora::exchange
