// RequestSource: the client behind the current request of a connection. That is the other end of the connection, unless
// it is a trusted proxy or another node, which name the client with each request.
// Source: docs/guides/reverse-proxy.md#client-addresses. Thread: the loop's. Memory: it does not allocate.
#pragma once

#include <sys/socket.h>

#include "shared/base/ip_address.h"
#include "shared/config/openid/trusted_proxies.h"
#include "shared/http/message.h"

namespace aurora::server {

// Returns kNoAddress for a socket that is neither IPv4 nor IPv6.
IpAddress AddressOfSocket(const sockaddr_storage& socket);

class RequestSource {
 public:
  // `proxies` must outlive this object. `from_peer`: the connection has arrived on the port for other nodes.
  RequestSource(const IpAddress& remote, const config::TrustedProxies& proxies, bool from_peer)
      : proxies_(proxies),
        remote_(remote),
        client_(remote),
        from_peer_(from_peer),
        relays_(from_peer || proxies.Contains(remote)) {}

  // Call it with the headers of each request.
  void OnHead(const http::Head& head) {
    if (relays_) {
      client_ = NamedClient(head);
    }
  }

  // Returns kNoAddress if the node that has forwarded the request names none.
  const IpAddress& client() const { return client_; }
  // The same, with the address of that node in place of kNoAddress.
  const IpAddress& client_or_remote() const { return client_ == kNoAddress ? remote_ : client_; }
  // Returns true if a trusted proxy reports that the client has used TLS.
  bool ProxyReportsTls(const http::Head& head) const;

 private:
  IpAddress NamedClient(const http::Head& head) const;

  const config::TrustedProxies& proxies_;
  const IpAddress remote_;
  IpAddress client_;
  const bool from_peer_;
  const bool relays_;
};

}  // namespace aurora::server
