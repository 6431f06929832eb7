// CloudMode: the stage that turns the request of a client in its mode for Bedrock or Vertex AI into plain Messages,
// before any rule reads it. Source: docs/reference/clouds.md.
// Thread: one loop. Pure. Lifetime: one step.
#pragma once

#include "dataplane/http/routes/cloud_modes.h"
#include "dataplane/proxy/exchange/next.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"
#include "dataplane/proxy/exchange/state/waiting.h"
#include "dataplane/translate/clouds/client_mode.h"

namespace aurora::exchange {

class CloudMode {
 public:
  CloudMode(ClientSide& client, Routing& routing, Waiting& waiting)
      : context_(client.context()), client_(client), routing_(routing), waiting_(waiting) {}

  // Any other call of a model passes unchanged.
  Next UnwrapIfWrapped(Outbox& out) {
    return routes::IsCloudMode(client_.request.route()) ? Read(out) : Next::kBodyPlain;
  }

 private:
  Next Read(Outbox& out);
  Next OnRead(clouds::PlainRequest& plain);

  Context& context_;
  ClientSide& client_;
  Routing& routing_;
  Waiting& waiting_;
};

}  // namespace aurora::exchange
