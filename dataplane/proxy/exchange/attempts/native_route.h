// NativeRoute: what attempts on the native routes of Bedrock and Azure need. It turns the frames of InvokeModel into
// server-sent events, and recognizes a request that the route has rejected before execution.
// Source: docs/reference/clouds.md. Thread: one loop. Pure. Lifetime: one call; it is a view of the request.
// Always: a repetition keeps its target, credential and permit, and counts against no breaker, cooldown or retry.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"
#include "dataplane/proxy/exchange/state/upstream.h"

namespace aurora::exchange {

class NativeRoute {
 public:
  NativeRoute(ClientSide& client, Routing& routing, const Upstream& upstream)
      : context_(client.context()),
        client_(client),
        routing_(routing),
        attempts_(routing.attempts),
        upstream_(upstream) {}

  // Tells the translation of the current attempt whether to take the route.
  void Plan(translation::Task& task) const;
  // The target's ParameterDefaults for the planned route. If only Converse can apply them, it changes the plan.
  // `settings`: the task's body, which may lack its bulk.
  static std::string PlanDefaults(const model::TargetDefaults& defaults, std::string_view settings,
                                  translation::Task& task);

  // These two require Attempt::takes_native_route. They return what the stages read of the response.
  static http::Head DecodeHead(Attempt& attempt, const http::Head& head);
  static std::string_view DecodeBody(Attempt& attempt, Phase phase, std::string_view bytes, memory::Arena& arena);

  // `body` is the start of the response. Returns true if the request must be sent again in another form.
  bool IsRefusal(const http::Head& head, llm::FailureClass in_body, std::string_view body);

 private:
  uint64_t RouteId(std::string_view betas = "") const;
  uint64_t BetasId() const;
  void Remember();

  Context& context_;
  ClientSide& client_;
  Routing& routing_;
  Attempts& attempts_;
  const Upstream& upstream_;
};

}  // namespace aurora::exchange
