// Conclusion: the stage that follows every Ending. It lets another attempt or another node take over, or tells the
// client and settles the usage row, the charge, the cache entry and the trace.
// Source: docs/internals/request-path.md#how-a-request-ends.
// Thread: one loop. Pure. Lifetime: one step.
// Always: no other stage ends a request, and a request is settled once.
#pragma once

#include "dataplane/proxy/exchange/next.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"
#include "dataplane/proxy/exchange/state/upstream.h"
#include "dataplane/proxy/exchange/state/waiting.h"

namespace aurora::exchange {

class Conclusion {
 public:
  Conclusion(ClientSide& client, Routing& routing, Upstream& upstream, Waiting& waiting)
      : context_(client.context()),
        client_(client),
        routing_(routing),
        attempts_(routing.attempts),
        upstream_(upstream),
        waiting_(waiting) {}

  Next Conclude(const Ending& ending, Outbox& out);
  // Returns an Ending if the latest policy has revoked the running request.
  Next Recheck(const model::Snapshot& latest) const;
  // Leaves the request to the driver, which passes it on to another node. Nothing is recorded here.
  Next HandOver(Outbox& out);

 private:
  bool ReportAndDecideRetry(const Ending& ending);
  Next EndRequest(const Ending& ending, Outbox& out);
  settlement::Ending Summarize(const Ending& ending, bool cancelled);
  void TellClient(const Ending& ending, EndAction action, Outbox& out);
  void Finish(settlement::Ending summary, Outbox& out);
  Progress progress() const;
  bool IsDelivered(EndReason reason, EndAction action) const;

  Context& context_;
  ClientSide& client_;
  Routing& routing_;
  Attempts& attempts_;
  Upstream& upstream_;
  Waiting& waiting_;
};

}  // namespace aurora::exchange
