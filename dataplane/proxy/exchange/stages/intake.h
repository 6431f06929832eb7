// Intake: the stage that checks the headers of a request, and receives its body. It is the same for every kind.
// Thread: one loop. Pure. Lifetime: one step.
// Always: what can be rejected without the body is rejected before a large body is read, or any is decompressed.
#pragma once

#include <string_view>

#include "dataplane/proxy/exchange/next.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/waiting.h"

namespace aurora::exchange {

class Intake {
 public:
  Intake(ClientSide& client, Waiting& waiting) : context_(client.context()), client_(client), waiting_(waiting) {}

  // Checks the path, the method, this node's readiness and the key, and for a costly body also the limits.
  Next OnHead(const http::Head& head, const heads::Match& match, Outbox& out);
  // Keeps the headers, and makes room for the body.
  Next BeginBody(const Next::ClientHead& request, Outbox& out);
  Next OnBody(std::string_view bytes, Outbox& out);
  Next OnEnd(Outbox& out);
  // Takes the next step towards a complete and decompressed body.
  Next ContinueBody(Outbox& out);
  // Returns `then` at once for a small body. A job scans a large one first, and leaves its result in Tools::scanned.
  Next PrepareScan(Next::Point then, Outbox& out);

 private:
  Rejected Authenticate(const http::Head& head, const heads::Match& match);
  Rejected IdentifyCaller(const admission::Caller& caller, const http::Head& head);
  Rejected PinNamedProvider(const http::Head& head);
  Rejected Precheck(const heads::Match& match);
  Rejected AwaitMemory(Outbox& out);
  Next Decompress(Outbox& out);

  Context& context_;
  ClientSide& client_;
  Waiting& waiting_;
};

}  // namespace aurora::exchange
