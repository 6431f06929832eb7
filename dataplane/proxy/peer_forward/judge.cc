#include "dataplane/proxy/peer_forward/judge.h"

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
  const heads::EndpointInfo* info = heads::FindEndpoint(http::PathOf(head.target), *context.arena).endpoint;
  if (info == nullptr || !heads::MethodAllowed(*info, head.method) ||
      context.admission == exchange::Admission::kStale) {
    return std::nullopt;
  }
  if (context.admission == exchange::Admission::kUnsynced) {
    return CallerOf(head, *context.arena);
  }
  if (context.snapshot == nullptr || context.snapshot->catalog == nullptr) {
    return std::nullopt;
  }
  const policy::AuthResult auth =
      policy::Authenticate(head, *context.snapshot, context.tools->sha256, context.unix_us / 1000, context.tools->jwt);
  if (auth.error != policy::AuthError::kNone) {
    return std::nullopt;
  }
  Caller caller = CallerOf(head, *context.arena);
  caller.sha256 = auth.secret->sha256;
  caller.authenticated = true;
  caller.key_id = auth.secret->key->id;
  return caller;
}

}  // namespace aurora::forward
