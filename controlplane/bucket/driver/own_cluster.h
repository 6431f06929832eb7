// Which cluster this node belongs to, and whether the bucket is that cluster's. Thread: any; the calls block.
// Errors: those of Vault and of the store; FailedPrecondition for the bucket of another cluster.
#pragma once

#include <string>

#include "controlplane/bucket/archive/vault.h"
#include "shared/config/config.h"

namespace aurora::bucket {

// Unavailable: the node has not joined a cluster yet.
absl::StatusOr<std::string> ReadOwnClusterId(const config::Config& config);
absl::Status CheckOwnBucket(const config::Config& config, Vault& vault);

}  // namespace aurora::bucket
