// ClientSide: the part of a request that faces its client: who has sent what, what the client has received, and what it
// will be charged. Every stage gets it. Thread: one loop. Pure.
// Always: a member's destructor uses only the members above it.
#pragma once

#include "dataplane/base/memory/body_budget.h"
#include "dataplane/proxy/admission/admission.h"
#include "dataplane/proxy/exchange/context.h"
#include "dataplane/proxy/exchange/request/client_request.h"
#include "dataplane/proxy/exchange/response/client_response.h"
#include "dataplane/proxy/settlement/settlement.h"
#include "dataplane/telemetry/tracing/tracer.h"

namespace aurora::exchange {

struct ClientSide {
  explicit ClientSide(Context& of_loop)
      : admission(of_loop), settlement(of_loop), request(of_loop), response(of_loop, record()) {}

  Context& context() const { return request.context(); }
  model::UsageRecord& record() { return settlement.record(); }
  const model::UsageRecord& record() const { return settlement.record(); }
  const model::Catalog& catalog() const { return admission.catalog(); }
  // Whether another attempt could still take the place of the present one.
  bool replayable() const { return request.held() && !response.committed(); }
  // From now on, the client of a stream gets comments while it waits.
  void EnableStreamKeepAlives() {
    if (request.stream() && response.keepalive_at() == Instant::Never() && !response.old_client()) {
      response.EnableKeepAlive(request.takes_comments());
    }
  }

  // Is called after a scan if Admission::awaits_person. The request then counts for the person that its body names.
  Rejected NamePersonOfBody();
  // Adds the headers that report what is left of the limits.
  void ShowLimits();
  // Adds or removes the headers by which Claude Code shows the budget. The last call decides.
  void ShowBudget(bool shown);

  admission::Admission admission;
  settlement::Settlement settlement;
  ClientRequest request;
  Tracer tracer;
  ClientResponse response;
  memory::BodyLease lease;  // what the request holds of the budget for bodies in flight
};

}  // namespace aurora::exchange
