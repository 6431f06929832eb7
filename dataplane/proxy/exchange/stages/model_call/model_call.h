// ModelCall: the stage that admits a request whose model selects the provider, and gives it its targets.
// Thread: one loop. Pure. Lifetime: one step.
#pragma once

#include "dataplane/proxy/admission/admit.h"
#include "dataplane/proxy/exchange/next.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"

namespace aurora::exchange {

class ModelCall {
 public:
  ModelCall(ClientSide& client, Routing& routing)
      : context_(client.context()), client_(client), routing_(routing), attempts_(routing.attempts) {}

  Next Route(Outbox& out);
  // The body has been replaced. The targets stay, unless the new body names another model.
  Next Reroute();

 private:
  Rejected ScanAndAdmit();
  admission::Verdict AskForTargets(routing::Route& targets);
  bool ResolveBedrockName();

  Context& context_;
  ClientSide& client_;
  Routing& routing_;
  Attempts& attempts_;
};

}  // namespace aurora::exchange
