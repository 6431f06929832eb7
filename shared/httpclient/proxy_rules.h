// ProxyRules: decides whether a server is reached through HTTPS_PROXY/HTTP_PROXY, and how. Source: curl's
// conventions for the three variables (there is no RFC); CONNECT is RFC 9110 9.3.6. Thread: immutable after
// construction. Errors: InvalidArgument for a value that is not an http:// URL.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "shared/config/config.h"
#include "shared/httpclient/connection.h"

namespace aurora::httpclient {

class ProxyRules {
 public:
  static absl::StatusOr<ProxyRules> Create(const config::OutboundProxy& settings);

  // Null = connect directly.
  const Proxy* For(std::string_view host, uint16_t port, bool tls) const;

 private:
  bool Excluded(std::string_view host, uint16_t port) const;

  std::optional<Proxy> https_;
  std::optional<Proxy> http_;
  std::vector<std::string> exclusions_;  // lower case, without a leading dot; "*" = everything
};

}  // namespace aurora::httpclient
