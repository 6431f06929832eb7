// Settings that work and are dangerous. Each is told at the start and by `aurora-ctl status`, with what to do.
#include <string>

#include "shared/config/exposure.h"
#include "shared/config/loading.h"

namespace aurora::config {

void WarnOfRisks(Loading& loading) {
  const Config& config = loading.config;
  const Admin& admin = config.admin;
  if (const std::string exposure = WeakSecretExposure(config); !exposure.empty()) {
    loading.config.warnings.push_back(exposure + ". The key works only from loopback" +
                                      (JoinsBySecret(config) ? ", no node can join" : "") +
                                      ", and a node without state does not start: " + std::string(kMasterKeyAdvice));
  }
  if (admin.on_proxy_port == OnProxyPort::kAuto && admin.ForwardOn(config.server.listen)) {
    loading.config.warnings.push_back("/admin is served on server.listen " + config.server.listen.ToString() +
                                      " as well, so a proxy in front of it publishes the admin API: set "
                                      "admin.on_proxy_port = false and use admin.rest_listen");
  }
}

}  // namespace aurora::config
