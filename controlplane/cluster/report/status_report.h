// StatusReport: the state of the cluster, its nodes and its replication, for the admin API.
// Thread: the control loop's. Errors: Unavailable while the store is not open; a leaf whose hub does not respond
// reports what it knows itself.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "aurora/v1/reach.pb.h"
#include "controlplane/cluster/failover/failover.h"
#include "controlplane/cluster/members/gossip_news.h"
#include "controlplane/cluster/members/joining.h"
#include "controlplane/cluster/members/questions.h"
#include "controlplane/cluster/members/role.h"
#include "controlplane/cluster/members/self.h"
#include "controlplane/cluster/policy_sync/policy_sync.h"
#include "controlplane/cluster/report/failover_status.h"
#include "controlplane/cluster/roster/roster.h"
#include "controlplane/cluster/traffic_driver/region_driver.h"
#include "controlplane/cluster/transport/links.h"
#include "controlplane/gossip/driver/gossip.h"

namespace aurora::cluster {

class StatusReport {
 public:
  struct Deps {
    const Self& self;
    const roster::Roster& roster;
    const streams::Links& links;
    const sync::PolicySync& sync;
    const gossip::Gossip& gossip;
    const failover::Failover& failover;
    const HubRole& role;
    const GossipWatch& gossip_watch;
    const JoinAuth& join_auth;
    Questions& questions;
    const v1::ReachState& reach;
    const RegionDriver& regions;
    const FailoverReport& failover_report;
    std::function<std::string()> warning;  // as in ClusterDeps
  };

  explicit StatusReport(Deps deps) : deps_(std::move(deps)) {}

  void ReplyStatus(const admin::Reply<v1::GetClusterStatusResponse>& reply);
  void ReplyNodes(const admin::Reply<v1::ListNodesResponse>& reply);
  absl::StatusOr<std::vector<std::string>> LiveNodeIds();
  absl::StatusOr<v1::GetSyncStatusResponse> OwnSyncStatus();

 private:
  v1::GetClusterStatusResponse OwnStatus() const;
  // The faults of membership and replication.
  faults::Faults FaultsOf(const roster::ClusterView& view) const;
  std::vector<std::string> FailedAttempts() const;
  // Adds the findings of all nodes that this one knows.
  void AddProviderFindings(faults::Faults& found) const;
  std::vector<std::string> RegionWarnings() const;
  // Adds what concerns the regions, and the verdict.
  v1::GetClusterStatusResponse Completed(v1::GetClusterStatusResponse status) const;
  v1::ListNodesResponse OwnNodes() const;

  const Deps deps_;
};

}  // namespace aurora::cluster
