// Undoes what reverse proxies have done to an admin request, so that all other code sees it as its client has sent it.
// Source: docs/guides/reverse-proxy.md. Thread: stateless.
#pragma once

#include <string>
#include <string_view>

#include "shared/config/openid/trusted_proxies.h"
#include "shared/httpd/server.h"

namespace aurora::admin::rest {

struct ProxySettings {
  config::TrustedProxies trusted;
  std::string relay_proof;  // config::RelayProof of this node; "": no request counts as the data plane's
  std::string public_url;
};

// Afterwards `request.peer` is the client's address, the path has no base path, and BasePath may be called.
void Unproxy(const ProxySettings& settings, httpd::Request& request);

// Returns the path below which the client sees /admin, such as "/ai", for links and cookies. It needs no escaping.
std::string_view BasePath(const httpd::Request& request);
// After Unproxy: returns true if the request has not crossed a network, as far as its proxies report that.
bool IsFromLoopback(const httpd::Request& request);

}  // namespace aurora::admin::rest
