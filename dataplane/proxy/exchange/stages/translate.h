// Translate: the stage that rewrites the request of one attempt for a provider that speaks another protocol, or that
// needs other parameters. Source: docs/reference/translation.md.
// Thread: one loop. Pure. Lifetime: one step.
#pragma once

#include <string>

#include "dataplane/proxy/exchange/next.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"
#include "dataplane/proxy/exchange/state/upstream.h"
#include "dataplane/proxy/exchange/state/waiting.h"

namespace aurora::exchange {

class Translate {
 public:
  Translate(ClientSide& client, Routing& routing, const Upstream& upstream, Waiting& waiting)
      : context_(client.context()),
        client_(client),
        routing_(routing),
        attempts_(routing.attempts),
        upstream_(upstream),
        waiting_(waiting) {}

  Next Run(Outbox& out);

 private:
  Next RunAsJob(const translation::Task& task, const std::string& added, Outbox& out);
  Next OnTranslated(Outbox& out);
  Next FetchFiles(Outbox& out);

  Context& context_;
  ClientSide& client_;
  Routing& routing_;
  Attempts& attempts_;
  const Upstream& upstream_;
  Waiting& waiting_;
};

}  // namespace aurora::exchange
