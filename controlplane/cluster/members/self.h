// Self: what does not change while this node runs: its ids and its settings.
// Thread: any. Errors: none. Always: the settings must outlive it.
#pragma once

#include <cstdint>
#include <string>

#include "shared/config/config.h"

namespace aurora::cluster {

// Unix milliseconds.
int64_t WallMs();
bool IsWildcard(const std::string& host);
// Returns true if the settings let this node, as a leaf, keep serving without a hub.
bool LeafServesStale(const config::Config& config);

struct Self {
  const config::Config& config;
  const std::string uid;
  const std::string first_cluster_id;  // at the start of this process; empty for a fresh node
  const std::string version;
  const uint64_t epoch = 0;

  const config::Cluster& settings = config.cluster;
  const std::string& node_id = settings.node_id;
  const bool leaf_serves_stale = LeafServesStale(config);
  const int64_t started_ms = WallMs();

  // Returns true if leadership has a meaning in this node's mode.
  bool Leads() const { return settings.failover_mode != config::FailoverMode::kSingleNode; }
  // Returns true if only one node at a time serves requests.
  bool Exclusive() const { return settings.failover_mode == config::FailoverMode::kActivePassive; }
  bool HasBucket() const { return !config.storage.bucket_url.empty(); }
  bool IsWitness() const { return settings.role == config::ClusterRole::kWitness; }
};

}  // namespace aurora::cluster
