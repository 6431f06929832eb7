// OutboundProxy: httpclient::ProxyRules for providers. Thread: immutable after construction.
#pragma once

#include <utility>

#include "dataplane/base/types/types.h"
#include "shared/base/status.h"
#include "shared/httpclient/proxy_rules.h"

namespace aurora::upstream {

using ProxyServer = httpclient::Proxy;

class OutboundProxy {
 public:
  static absl::StatusOr<OutboundProxy> Create(const config::OutboundProxy& settings) {
    OutboundProxy proxy;
    AURORA_ASSIGN_OR_RETURN(proxy.rules_, httpclient::ProxyRules::Create(settings));
    return proxy;
  }

  // Null = connect directly.
  const ProxyServer* For(const model::Provider& provider) const {
    return rules_.For(provider.host, provider.port, provider.tls);
  }

 private:
  httpclient::ProxyRules rules_;
};

}  // namespace aurora::upstream
