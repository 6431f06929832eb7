// AccountChoice: the stage that lets the models in a request for stored objects select its provider, and gives that
// provider its own names of the models. Source: docs/reference/stored-objects.md.
// Thread: one loop. Pure. Lifetime: one step.
#pragma once

#include "dataplane/proxy/admission/model_places.h"
#include "dataplane/proxy/exchange/next.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"
#include "dataplane/proxy/exchange/state/waiting.h"

namespace aurora::exchange {

class AccountChoice {
 public:
  AccountChoice(ClientSide& client, Routing& routing, Waiting& waiting)
      : context_(client.context()), client_(client), routing_(routing), waiting_(waiting) {}

  // A request through /p/ passes unchanged, because its path names the provider.
  Next Choose(Outbox& out);

 private:
  Next OnModelsFound(const admission::ModelPlaces& places);
  Rejected TakeModelsOf(const objects::Object& source, bool is_file);

  Context& context_;
  ClientSide& client_;
  Routing& routing_;
  Waiting& waiting_;
};

}  // namespace aurora::exchange
