// Dispatch: the stage that reserves the limits, chooses a target, and writes the request to it.
// Source: docs/reference/routing.md.
// Thread: one loop. Pure. Lifetime: one step.
// Always: nothing is written before the reservation is granted, or while the gate is closed.
#pragma once

#include <optional>

#include "dataplane/proxy/exchange/attempts/upstream_request.h"
#include "dataplane/proxy/exchange/next.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"
#include "dataplane/proxy/exchange/state/upstream.h"
#include "dataplane/proxy/exchange/state/waiting.h"

namespace aurora::exchange {

class Dispatch {
 public:
  Dispatch(ClientSide& client, Routing& routing, Upstream& upstream, Waiting& waiting)
      : context_(client.context()),
        client_(client),
        routing_(routing),
        attempts_(routing.attempts),
        upstream_(upstream),
        waiting_(waiting) {}

  // Begins an attempt.
  Next Start(Outbox& out);
  // Destroys the present attempt, whose connection has been given up. The next one begins after `delay`.
  Next Retry(Next::Delay delay, Outbox& out);
  Next OnBackoffOver();
  // The attempt has its final body.
  Next Send(Outbox& out);
  Next Dial(Outbox& out);
  // Is called if the request may take a detour, and the table of paths has changed while it dials.
  Next OnNewDetours(Outbox& out);
  // Writes the request.
  Next OnConnected(bool reused, Outbox& out);
  Next OnWriteRefused(Outbox& out);

 private:
  std::optional<Next> RegainMemory();
  std::optional<Next> Reserve(Outbox& out);
  void ChooseTarget();
  void ChooseServer();
  void WatchServer();
  bool HasOtherWorkflow() const;
  std::optional<Next> CheckOmittedHeaders();
  bool MayNeedTranslation() const;
  Rejected ApplyFixedSettings(UpstreamRequest& request);
  void Write(UpstreamRequest& request, Outbox& out);
  void NoteWritten();
  void GiveBackMemory();
  Next AwaitResponse();
  bool PassesGate();
  Next OnGateClosed(Outbox& out);

  Context& context_;
  ClientSide& client_;
  Routing& routing_;
  Attempts& attempts_;
  Upstream& upstream_;
  Waiting& waiting_;
};

}  // namespace aurora::exchange
