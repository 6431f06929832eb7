// SplitCalls: the stage for texts to embed that take several calls. Their responses are joined, and treated like one.
// Thread: one loop. Pure. Lifetime: one step.
#pragma once

#include <memory>

#include "dataplane/proxy/exchange/attempts/text_calls.h"
#include "dataplane/proxy/exchange/next.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"
#include "dataplane/proxy/exchange/state/upstream.h"
#include "dataplane/proxy/exchange/state/waiting.h"

namespace aurora::exchange {

class SplitCalls {
 public:
  SplitCalls(ClientSide& client, Routing& routing, const Upstream& upstream, Waiting& waiting)
      : context_(client.context()),
        client_(client),
        attempts_(routing.attempts),
        upstream_(upstream),
        waiting_(waiting) {}

  Next Run(Outbox& out);

 private:
  Next Join(const std::shared_ptr<TextCalls>& calls, Outbox& out);
  Next OnJoined(TextCalls& calls, Outbox& out);
  Next Fail(const TextCalls& calls, AttemptFailure failure, std::string_view detail);
  void EndCalls(const TextCalls& calls);
  Duration TimeLeft() const { return upstream_.TotalDeadline(attempts_) - context_.now; }

  Context& context_;
  ClientSide& client_;
  Attempts& attempts_;
  const Upstream& upstream_;
  Waiting& waiting_;
};

}  // namespace aurora::exchange
