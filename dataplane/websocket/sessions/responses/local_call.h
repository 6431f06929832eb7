// LocalCall: an HTTP request that a session sends to its own loop, where it is served like that of any client. So every
// rule of POST /v1/responses holds for a turn by construction: keys, limits, guardrails, fallbacks and failover.
// Thread: one loop. Lifetime: destroying the call aborts the request.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "shared/http/message.h"

namespace aurora::websocket {

class LocalCall {
 public:
  // Never called inside a method of the call, or while it is made.
  class Observer {
   public:
    virtual ~Observer() = default;
    virtual void OnHead(const http::Head& head) = 0;
    virtual void OnBody(std::string_view bytes) = 0;
    // The response is complete, or was cut off.
    virtual void OnEnd() = 0;
  };

  virtual ~LocalCall() = default;
  virtual void SetPaused(bool paused) = 0;
};

// Null: the process has no file descriptors left.
using StartLocalCall =
    std::function<std::unique_ptr<LocalCall>(std::string_view request, LocalCall::Observer& observer)>;

}  // namespace aurora::websocket
