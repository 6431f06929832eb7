// The address at which a client has reached this gateway, for a URL that only this client gets.
// Source: RFC 7239, and the X-Forwarded headers of load balancers. Thread: pure.
#pragma once

#include <string>

#include "shared/http/message.h"

namespace aurora::heads {

// Returns "https://host:port", and the path prefix that a balancer has removed. `tls`: this gateway's port has TLS.
std::string OriginOf(const http::Head& head, bool tls);

}  // namespace aurora::heads
