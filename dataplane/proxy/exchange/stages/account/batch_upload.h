// BatchUpload: the stage that relays a large batch file while it arrives. The other stages see a form with only its
// first line. Each line then passes the rules for models and for stored objects here.
// Source: docs/reference/stored-objects.md#batch-files.
// Thread: one loop. Pure. Lifetime: one step.
// Memory: 256 KiB and the longest line; for a body without Content-Length, up to 32 MiB at first.
// Always: the provider gets a line only after it has passed the rules, and the end of the body only after all have
// and the purpose has proved to be that of a batch.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/proxy/exchange/next.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"
#include "dataplane/proxy/exchange/state/waiting.h"

namespace aurora::exchange {

class BatchUpload {
 public:
  BatchUpload(ClientSide& client, Routing& routing, Waiting& waiting)
      : context_(client.context()),
        client_(client),
        routing_(routing),
        attempts_(routing.attempts),
        waiting_(waiting) {}

  // Decides whether the body may be such a file. The other methods require that it is (RequestHead::streams_body).
  Next Plan(const Next::ClientHead& request);
  Next OnBody(std::string_view bytes, Outbox& out);
  Next OnEnd(Outbox& out);
  // Is called when the provider has the headers.
  Next BeginSending(Outbox& out);
  Next SetBlocked(bool blocked, Outbox& out);
  // Is called at the deadline of Phase::kAwaitHead, which is also when the next lines are due.
  Next OnTimeout(Outbox& out);

 private:
  BatchFile& state() const { return *client_.request.account_request()->file; }
  bool IsGuarded() const;
  Next Probe(Outbox& out);
  Next ReceiveWhole();
  Next Send(Outbox& out);
  Rejected Rewrite(std::string_view lines, std::string& rewritten);

  Context& context_;
  ClientSide& client_;
  Routing& routing_;
  Attempts& attempts_;
  Waiting& waiting_;
};

}  // namespace aurora::exchange
