// Delivery: the stage that decides between relay and retry by the provider's response, and relays it to the client.
// Source: docs/reference/retries.md.
// Thread: one loop. Pure. Lifetime: one step.
// Always: the start of a response is held back only while it may still lead to another attempt, or hide its type.
#pragma once

#include <cstdint>
#include <string_view>

#include "dataplane/proxy/exchange/exchange.h"
#include "dataplane/proxy/exchange/next.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"
#include "dataplane/proxy/exchange/state/upstream.h"
#include "dataplane/proxy/exchange/state/waiting.h"

namespace aurora::exchange {

class Delivery {
 public:
  // How many more bytes of a failed response are read so that its connection can be reused.
  struct Discarding {
    uint16_t bytes_left = 0;
  };

  Delivery(ClientSide& client, Routing& routing, Upstream& upstream, Waiting& waiting, Discarding& discarding)
      : context_(client.context()),
        client_(client),
        routing_(routing),
        attempts_(routing.attempts),
        upstream_(upstream),
        waiting_(waiting),
        discarding_(discarding) {}

  // These are the events of the provider's connection.
  Next OnHead(const http::Head& head, Outbox& out);
  Next OnBody(std::string_view bytes, Outbox& out);
  Next OnEnd(bool reusable, Outbox& out);
  Next OnFailure(UpstreamFailure failure, std::string_view detail, Outbox& out);
  // The same for a response that has arrived as a whole.
  Next OnResponse(const Next::Response& response, Outbox& out);
  // A filter of the response has got the reply to its question.
  Next OnFilterReply(int status, std::string_view body, Outbox& out);
  // Is called at the deadline of any phase from Phase::kDial on.
  Next OnTimeout(Outbox& out);
  // Decides about the response whose start has been held back. `failure` is what that start has shown.
  Next EndPreview(llm::FailureClass failure, Outbox& out);

 private:
  bool BeginsPreview(const http::Head& head);
  bool AwaitsRateLimit(const http::Head& head);
  bool HoldsOpening() const;
  Next ContinuePreview(std::string_view bytes, bool last, Outbox& out);
  Next RelayOrRetry(const http::Head& head, llm::FailureClass in_body, std::string_view body, Outbox& out);
  bool NeedsOtherRoute(const http::Head& head, llm::FailureClass in_body, std::string_view body);
  Next RepeatOnOtherRoute(int status, Outbox& out);
  Next Discard(const http::Head& head, Outbox& out);
  Next BeginRelay(const http::Head& head, Outbox& out);
  Next TakeBody(std::string_view bytes, Outbox& out);
  Next OnRelayed(ResponseRelay::Result result);
  Next OnStopped(ResponseRelay::Result result);
  Next OnRelayTimeout(Outbox& out);
  Next Broken(bool late, std::string_view detail);
  Next FitResponseMemory();
  Attempt& attempt() const { return *upstream_.lane->attempt; }

  Context& context_;
  ClientSide& client_;
  Routing& routing_;
  Attempts& attempts_;
  Upstream& upstream_;
  Waiting& waiting_;
  Discarding& discarding_;
};

}  // namespace aurora::exchange
