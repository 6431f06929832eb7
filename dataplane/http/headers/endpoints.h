// Endpoints: which endpoint of the client API a request path means. Clients build paths in several ways: with the
// version twice or not at all, with a slash too many, and as Azure's and Google's SDKs do. All of them are understood.
// Thread: constant tables. Errors: Match::endpoint is null for an unknown path.
#pragma once

#include <string_view>

#include "dataplane/base/memory/arena.h"
#include "dataplane/base/types/usage_record.h"
#include "dataplane/http/routes/route_info.h"
#include "shared/http/message.h"

namespace aurora::heads {

using routes::Handling;
using EndpointInfo = routes::RouteInfo;

struct Match {
  const EndpointInfo* endpoint = nullptr;
  std::string_view path;   // the path as the table has it; a view of the given path or of the arena
  std::string_view model;  // the model that the path names, decoded; "": the body names it
};

Match FindEndpoint(std::string_view path, memory::Arena& arena);
// Only a GET can be a handshake. In other requests the header is ignored.
inline bool WantsWebSocket(const http::Head& head) {
  return head.upgrade && head.method == http::Method::kGet &&
         http::HasToken(head.Value(http::HeaderId::kUpgrade), "websocket");
}
// False: FindHandlerRoute would return null. Every request passes here, so it looks at a few bytes only.
inline bool MayHaveHandler(const http::Head& head) {
  return head.upgrade || !head.target.starts_with("/v1/") || head.target.starts_with("/v1/real");
}
// The route of a request that runs outside of an exchange; null: an exchange serves or rejects it.
const EndpointInfo* FindHandlerRoute(const http::Head& head, memory::Arena& arena);
bool MethodAllowed(const EndpointInfo& info, http::Method method);
// The dialect in which errors on this path are written, also if the path is unknown.
model::Dialect DialectOfPath(std::string_view path);
// A provider's path as its server may read it: without empty segments, and with the characters of names decoded.
std::string_view NormalizedPath(std::string_view path, memory::Arena& arena);
// The route of a provider's path, which may have a prefix of the provider's own.
Match FindProviderEndpoint(std::string_view path, memory::Arena& arena);
// A passthrough path without "/p/{provider}".
std::string_view ProviderPath(std::string_view path);
// The protocol of the events at a provider's path. A client ignores an error event of another one.
// `route`: from FindProviderEndpoint. `names_version`: the request has the header anthropic-version.
model::Dialect DialectOfEvents(const EndpointInfo* route, std::string_view path, bool names_version);
// The model that a passthrough path names: "…/models/{m}:verb", "…/deployments/{m}/…"; "" if it names none.
std::string_view ModelInPath(std::string_view path);

// Whether the rules of a route that FindProviderEndpoint has matched describe what a provider serves there.
bool IsProviderRoute(const Match& match, http::Method method);

// ModelInPath for any spelling of the path, as a copy in the arena.
std::string_view ModelInProviderPath(std::string_view path, memory::Arena& arena);

}  // namespace aurora::heads
