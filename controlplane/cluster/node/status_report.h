// StatusReport: the state of the cluster, its nodes and its replication, for the admin API.
// Thread: the control loop's. Errors: Unavailable while the store is not open; a leaf whose hub does not respond
// reports what it knows itself.
#pragma once

#include <string>
#include <vector>

#include "controlplane/cluster/node/context.h"
#include "controlplane/cluster/node/failover_status.h"
#include "controlplane/cluster/node/gossip_news.h"
#include "controlplane/cluster/node/joining.h"
#include "controlplane/cluster/node/questions.h"
#include "controlplane/cluster/node/role.h"

namespace aurora::cluster {

class StatusReport {
 public:
  StatusReport(const NodeContext& node, const HubRole& role, const GossipWatch& gossip_watch, const JoinAuth& join_auth,
               Questions& questions, const FailoverReport& failover_report)
      : node_(node),
        role_(role),
        gossip_watch_(gossip_watch),
        join_auth_(join_auth),
        questions_(questions),
        failover_report_(failover_report) {}

  void ReplyStatus(const admin::Reply<v1::GetClusterStatusResponse>& reply);
  void ReplyNodes(const admin::Reply<v1::ListNodesResponse>& reply);
  absl::StatusOr<std::vector<std::string>> LiveNodeIds();
  absl::StatusOr<v1::GetSyncStatusResponse> OwnSyncStatus();

 private:
  v1::GetClusterStatusResponse OwnStatus() const;
  std::vector<std::string> FailedAttempts() const;
  v1::ListNodesResponse OwnNodes() const;

  const NodeContext& node_;
  const HubRole& role_;
  const GossipWatch& gossip_watch_;
  const JoinAuth& join_auth_;
  Questions& questions_;
  const FailoverReport& failover_report_;
};

}  // namespace aurora::cluster
