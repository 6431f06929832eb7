#include "shared/config/exposure.h"

#include "absl/strings/str_cat.h"
#include "shared/base/status.h"
#include "shared/config/stored/cluster_dir.h"
#include "shared/config/stored/write_file.h"
#include "shared/crypto/strength.h"

namespace aurora::config {
namespace {

std::string JoinListener(const Cluster& cluster) {
  return "cluster.sync_bind_addr " + HostPort{cluster.sync_bind_addr, cluster.sync_bind_port}.ToString();
}

// Returns a listener on which other machines reach the admin API, or "".
std::string OpenAdminListener(const Config& config) {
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
  return "";
}

bool HasJoinSecret(const Config& config) {
  const bool has_shared_key = !config.admin.master_key.empty() || !config.storage.encryption_key.empty();
  return has_shared_key || !config.cluster.gossip_keys.empty();
}

bool HasState(const Storage& storage) {
  return Exists(storage.state_dir + "/aurora.db") || Exists(storage.state_dir + "/election.db");
}

}  // namespace

std::string WhyMasterKeyIsWeak(const Config& config) {
  const crypto::Secret& key = config.admin.master_key;
  return key.empty() ? "" : crypto::WeakBecause(key.Reveal());
}

bool JoinsBySecret(const Config& config) {
  const Cluster& cluster = config.cluster;
  const bool has_certificate = cluster.tls.enabled() || AwaitsBucketSetup(config);
  return cluster.enabled && !has_certificate && !IsLoopbackHost(cluster.sync_bind_addr);
}

std::string WeakSecretExposure(const Config& config) {
  std::string listener = OpenAdminListener(config);
  if (listener.empty() && JoinsBySecret(config)) {
    listener = JoinListener(config.cluster);
  }

  const std::string why = WhyMasterKeyIsWeak(config);
  if (listener.empty() || why.empty()) {
    return "";
  }
  return absl::StrCat("admin.master_key is easy to guess, because ", why, ", and other machines reach ", listener);
}

absl::Status CheckNewNode(const Config& config) {
  // Without a master key the admin API accepts no token, so only the port for peers can lack a secret.
  std::string exposure = WeakSecretExposure(config);
  if (JoinsBySecret(config) && !HasJoinSecret(config)) {
    exposure = "any machine that reaches " + JoinListener(config.cluster) +
               " could join, because this node has no secret and no cluster.tls";
  }

  if (exposure.empty() || HasState(config.storage)) {
    return absl::OkStatus();
  }
  return InvalidArgument(exposure + ": " + std::string(kMasterKeyAdvice));
}

}  // namespace aurora::config
