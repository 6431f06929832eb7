// Settings that work and are dangerous. Each is told at the start and by `aurora-ctl status`, with what to do.
#include <string>

#include "shared/config/loading.h"
#include "shared/crypto/strength.h"

namespace aurora::config {
namespace {

// A listener by which others than this machine may try the master key; "": none.
std::string OpenToOthers(const Config& config) {
  const Admin& admin = config.admin;
  if (!IsLoopbackHost(admin.rest_listen.host)) {
    return "admin.rest_listen " + admin.rest_listen.ToString();
  }
  if (!IsLoopbackHost(admin.grpc_listen.host)) {
    return "admin.grpc_listen " + admin.grpc_listen.ToString();
  }
  if (admin.ForwardOn(config.server.listen) && !IsLoopbackHost(config.server.listen.host)) {
    return "server.listen " + config.server.listen.ToString() + " (admin.on_proxy_port)";
  }
  // The master key lets a node join, unless a certificate is the proof.
  const Cluster& cluster = config.cluster;
  if (cluster.enabled && !cluster.tls.enabled() && !IsLoopbackHost(cluster.sync_bind_addr)) {
    return "cluster.sync_bind_addr " + HostPort{cluster.sync_bind_addr, cluster.sync_bind_port}.ToString() +
           ", where it lets a node join";
  }
  return "";
}

}  // namespace

void WarnOfRisks(Loading& loading) {
  const Config& config = loading.config;
  const Admin& admin = config.admin;
  const std::string open = OpenToOthers(config);
  const std::string weak = admin.master_key.empty() ? "" : crypto::WeakBecause(admin.master_key.Reveal());
  if (!open.empty() && !weak.empty()) {
    loading.config.warnings.push_back("admin.master_key is easy to guess, because " + weak + ", and others reach " +
                                      open + ": set a random one (openssl rand -hex 32), the same on every node");
  }
  if (admin.on_proxy_port == OnProxyPort::kAuto && admin.ForwardOn(config.server.listen)) {
    loading.config.warnings.push_back("/admin is served on server.listen " + config.server.listen.ToString() +
                                      " as well, so a proxy in front of it publishes the admin API: set "
                                      "admin.on_proxy_port = false and use admin.rest_listen");
  }
}

}  // namespace aurora::config
