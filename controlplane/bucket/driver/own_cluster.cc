#include "controlplane/bucket/driver/own_cluster.h"

#include "controlplane/bucket/archive/head.h"
#include "controlplane/policy/store/store.h"
#include "shared/base/status.h"

namespace aurora::bucket {

absl::StatusOr<std::string> ReadOwnClusterId(const config::Config& config) {
  AURORA_ASSIGN_OR_RETURN(const auto reader, store::Reader::Open(config.storage.state_dir + "/aurora.db"));
  std::string cluster_id = reader->Meta(schema::kMetaClusterId).value_or("");
  if (cluster_id.empty()) {
    return Unavailable("this node has not joined the cluster yet");
  }
  return cluster_id;
}

absl::Status CheckOwnBucket(const config::Config& config, Vault& vault) {
  AURORA_ASSIGN_OR_RETURN(const StoredHead stored, ReadHead(vault));
  if (stored.is_lost) {
    return Unavailable("the object `head` is missing or damaged");
  }
  AURORA_ASSIGN_OR_RETURN(const std::string cluster_id, ReadOwnClusterId(config));
  return CheckSameCluster(stored.head, cluster_id);
}

}  // namespace aurora::bucket
