#include "dataplane/proxy/peer_forward/judge.h"

#include "dataplane/proxy/admission/admission.h"
#include "dataplane/proxy/exchange/request/client_request.h"
#include "dataplane/proxy/exchange/tools.h"
#include "dataplane/http/headers/endpoints.h"
#include "dataplane/routing/auth/authenticate.h"
#include "shared/http/url.h"

namespace aurora::forward {

Caller CallerOf(const http::Head& head, memory::Arena& arena) {
  const std::string_view path = http::PathOf(head.target);
  const heads::EndpointInfo* info = heads::FindEndpoint(path, arena).endpoint;
  Caller caller;
  caller.dialect = info == nullptr ? heads::DialectOfPath(path) : info->dialect;
  caller.endpoint = info == nullptr ? model::Endpoint::kOther : info->endpoint;
  return caller;
}

std::optional<Caller> Judge(const http::Head& head, const exchange::Context& context) {
  if (exchange::CheckRoute(head, heads::FindEndpoint(http::PathOf(head.target), *context.arena), *context.arena)) {
    return std::nullopt;
  }
  Caller caller = CallerOf(head, *context.arena);
  if (context.admission != admission::Readiness::kOpen) {
    return context.admission == admission::Readiness::kUnsynced ? std::optional(caller) : std::nullopt;
  }
  admission::Admission admission(context);
  admission::Caller known;
  if (admission.Authenticate(policy::ExtractCredential(head), context.tools->sha256, context.tools->jwt, known)) {
    return std::nullopt;
  }
  caller.sha256 = admission.key_hash();
  caller.authenticated = true;
  caller.key_id = admission.key().id;
  return caller;
}

}  // namespace aurora::forward
