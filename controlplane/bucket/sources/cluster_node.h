// ClusterNode: the Node of a real or simulated control plane. Thread: the keeper's. Errors: those of Waiter and Store.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "controlplane/bucket/archive/keeper.h"
#include "controlplane/bucket/sources/waiter.h"
#include "controlplane/cluster/node/cluster.h"
#include "controlplane/policy/store/store.h"
#include "shared/rolepage/control_page.h"

namespace aurora::bucket {

// Returns the id of the cluster that the bucket has named to this node, or "".
std::string ClusterOfBucket(const config::Config& config);
Keeper::Settings KeeperSettingsOf(const config::Config& config, std::string node_uid);

// Keeps the file by which the data plane and the next start know that the node must not serve yet. "" deletes it.
absl::Status PublishAwaits(const config::Config& config, const std::string& reason);

class ClusterNode final : public Node {
 public:
  struct Deps {
    const config::Config& config;
    Waiter& waiter;
    cluster::Cluster& cluster;
    store::Store& store;
    const rolepage::ControlPage& page;
  };

  explicit ClusterNode(const Deps& deps) : deps_(deps) {}

  Instant Now() const override;
  int64_t UnixMs() const override;
  absl::StatusOr<View> Look() override;
  void Meet(const v1::BucketHub& hub) override;
  void ContinueCluster() override;
  void RemoveSilent(const std::string& node_uid) override;
  void OnClaimLapsed() override;
  bool ReachesHub() override;
  bool HasApiWrite() override;
  absl::Status Yield(const std::string& node_uid, const std::string& cluster_id) override;
  void UpdateIdentity(v1::BucketIdentity& identity) override;
  absl::StatusOr<uint64_t> ReadRevocations(const v1::BucketCoverage& known, uint64_t after,
                                           v1::BucketRecords& out) override;
  absl::StatusOr<bool> EnforcesLoadedPolicy() override;
  void Event(std::string_view severity, std::string_view type, const std::string& message) override;

  // Returns true for the uid of a hub that the last call to Look has seen.
  bool IsLiveHub(const std::string& node_uid) const { return live_uids_.contains(node_uid); }

 private:
  void OnLoop(std::function<void(cluster::Cluster&)> task);

  const Deps deps_;
  std::set<std::string> live_uids_;
  std::optional<schema::Position> loaded_;
  std::optional<schema::Position> searched_;  // The policy had no write through the API up to here.
};

}  // namespace aurora::bucket
