#include "controlplane/bucket/driver/setup.h"

#include <atomic>
#include <chrono>
#include <filesystem>
#include <string>
#include <thread>
#include <utility>

#include "controlplane/bucket/archive/head.h"
#include "controlplane/bucket/driver/connection.h"
#include "controlplane/bucket/driver/key_check.h"
#include "controlplane/bucket/sources/cluster_node.h"
#include "controlplane/cluster/installation/install.h"
#include "controlplane/cluster/node_db/cluster_switch.h"
#include "shared/config/stored/write_file.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/random.h"
#include "shared/log/log.h"
#include "shared/rolepage/switch_file.h"
#include "shared/waiting_room/waiting_room.h"

namespace aurora::bucket {
namespace {

constexpr const char* kFirstReason = "this node has not read it yet";
constexpr std::chrono::milliseconds kSetupPause(50);
constexpr int kPausesBetweenAttempts = 40;

// Containers may share a host name, and a later one may get that of a lost one.
std::string NodeIdOf(const enrollment::Site& site) {
  constexpr size_t kHostBytesMax = 40;
  const std::string chosen = enrollment::ChosenNodeId(site);
  const std::string host = enrollment::HostName();
  return chosen.empty() ? host.substr(0, std::min(host.find('.'), kHostBytesMax)) + "-" + RandomName().substr(0, 6)
                        : chosen;
}

bool HasStoredPolicy(const config::Config& config) {
  const auto reader = store::Reader::Open(config.storage.state_dir + "/aurora.db");
  return reader.ok() && (*reader)->Head().value_or(schema::Position()).seq > 0;
}

// A node with seeds creates no cluster, because those may be one that does not use the bucket yet.
absl::StatusOr<v1::BucketIdentity> NewIdentity(const config::Config& config) {
  v1::BucketIdentity identity;
  const config::Cluster& cluster = config.cluster;
  if (!cluster.seed_nodes.empty()) {
    return identity;
  }

  identity.set_cluster_id(crypto::HexLower(crypto::RandomBytes(16)));
  identity.add_gossip_keys(cluster.gossip_keys.empty() ? crypto::RandomBytes(32)
                                                       : std::string(cluster.gossip_keys.front().Reveal()));
  v1::ClusterSetting& label = *identity.add_settings();
  label.set_key("cluster.label");
  label.set_value(cluster.label);
  if (!cluster.tls.enabled()) {
    AURORA_ASSIGN_OR_RETURN(const crypto::Authority ca, enrollment::NewClusterCa());
    identity.set_ca(ca.certificate);
    identity.set_ca_key(std::string(ca.key.Reveal()));
  }
  return identity;
}

absl::StatusOr<v1::Installation> InstallationOf(const enrollment::Site& site, const v1::BucketIdentity& identity) {
  v1::Installation installation;
  v1::JoinGrant& grant = *installation.mutable_grant();
  grant.set_node_id(NodeIdOf(site));
  grant.set_encryption_key(std::string(site.own.storage.encryption_key.Reveal()));
  *grant.mutable_gossip_keys() = identity.gossip_keys();

  v1::ClusterSetting& default_mode = *grant.add_settings();
  default_mode.set_key("cluster.failover_mode");
  default_mode.set_value("active_active");
  grant.mutable_settings()->MergeFrom(identity.settings());
  enrollment::AddAddresses(site, /*known_ip=*/"", grant);

  if (identity.ca().empty() || site.own.cluster.tls.enabled()) {
    return installation;
  }
  if (identity.ca_key().empty()) {
    return Unavailable("it lacks the key of the cluster's CA, which a hub that has it adds when it writes");
  }
  const crypto::Authority ca{identity.ca(), crypto::Secret(identity.ca_key())};
  AURORA_RETURN_IF_ERROR(enrollment::AddOwnCertificate(site, ca, installation));
  return installation;
}

// A single node that has policy keeps serving it, as the first node of a cluster of its own.
absl::Status SetUpUsedNode(const enrollment::Site& site) {
  AURORA_RETURN_IF_ERROR(CheckKeyDecryptsPolicy(site.own.storage));
  AURORA_ASSIGN_OR_RETURN(const v1::BucketIdentity identity, NewIdentity(site.own));
  AURORA_ASSIGN_OR_RETURN(v1::Installation installation, InstallationOf(site, identity));
  installation.set_creates_cluster(!identity.cluster_id().empty());
  AURORA_RETURN_IF_ERROR(PublishAwaits(site.own, ""));
  return enrollment::WriteClusterDir(site, installation);
}

absl::Status TrySetUpEmptyNode(const enrollment::Site& site, Vault& vault) {
  const config::Config& config = site.own;
  AURORA_ASSIGN_OR_RETURN(const v1::BucketHead head,
                          FindOrCreateHead(vault, config.storage.bucket_restore, [&] { return NewIdentity(config); }));
  AURORA_RETURN_IF_ERROR(CheckSameLabel(head, config.cluster.label, config.storage.bucket_restore));
  AURORA_ASSIGN_OR_RETURN(const v1::Installation installation, InstallationOf(site, head.identity()));

  const std::string& cluster_id = head.identity().cluster_id();
  AURORA_RETURN_IF_ERROR(config::ReplaceFile(site.dir().bucket_cluster, cluster_id));
  AURORA_RETURN_IF_ERROR(PublishAwaits(config, cluster_id.empty() ? "" : kFirstReason));
  return enrollment::WriteClusterDir(site, installation);
}

// Returns once the node is set up, or once `stop` is true.
void SetUpEmptyNode(const enrollment::Site& site, const std::atomic<bool>& stop) {
  s3::Traffic traffic;
  Connection connection(site.own, traffic, stop);
  std::string reason;
  while (!stop) {
    const absl::Status status = TrySetUpEmptyNode(site, connection.vault());
    if (status.ok() || stop) {
      return;
    }
    if (std::exchange(reason, std::string(status.message())) != status.message()) {
      log::Warn("this node waits for its bucket", {{"bucket", site.own.storage.bucket_url}, {"why", reason}});
      PublishAwaits(site.own, reason).IgnoreError();  // The log has the reason too.
    }
    for (int i = 0; i < kPausesBetweenAttempts && !stop; ++i) {
      std::this_thread::sleep_for(kSetupPause);
    }
  }
}

}  // namespace

absl::StatusOr<bool> SetUpNode(const config::Config& config) {
  enrollment::Site site;
  site.own = config;
  std::error_code reported_below;
  std::filesystem::create_directories(config.storage.state_dir, reported_below);
  AURORA_RETURN_IF_ERROR(WithContext("storage.state_dir", enrollment::MakeFolder(site.dir().path)));
  const auto lock = rolepage::LockFile::Acquire(config.storage.state_dir + "/controlplane.lock");
  AURORA_RETURN_IF_ERROR(WithContext("another control plane uses this state directory", lock.status()));

  // These settings still have the former cluster's, so the setup follows once they are loaded again.
  if (rolepage::SwitchIsPending(config.storage.state_dir)) {
    AURORA_RETURN_IF_ERROR(identity::CompleteSwitch(config.storage.state_dir, identity::kDataPlaneStopsWithin));
    return true;
  }

  if (HasStoredPolicy(config)) {
    AURORA_RETURN_IF_ERROR(SetUpUsedNode(site));
    return true;
  }

  std::atomic<bool> is_over = false;
  std::thread setup([&]() noexcept {
    SetUpEmptyNode(site, is_over);
    is_over = true;
  });
  const bool is_set_up =
      waiting_room::Wait(config, {{config.metrics.controlplane_listen, {}}}, [&is_over] { return is_over.load(); });
  is_over = true;
  setup.join();
  return is_set_up;
}

}  // namespace aurora::bucket
