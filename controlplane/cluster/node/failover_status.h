// FailoverReport: the election in cluster/status, cluster/nodes and failover/status.
// Thread: the control loop's. Errors: none. Always: it changes nothing.
#pragma once

#include <string>
#include <vector>

#include "controlplane/cluster/node/context.h"
#include "controlplane/cluster/node/role.h"

namespace aurora::cluster {

class FailoverReport {
 public:
  FailoverReport(const NodeContext& node, const HubRole& role) : node_(node), role_(role) {}

  size_t VotersReached(const election::Config& config) const;
  void AddVotersTo(const failover::FailoverView& view, google::protobuf::RepeatedPtrField<v1::Voter>* out) const;
  std::vector<std::string> FailoverReasons(const failover::FailoverView& view) const;
  std::string ClusterState(const failover::FailoverView& view, const std::string& otherwise) const;
  void AddFailoverTo(v1::GetClusterStatusResponse* out) const;
  void AddFailoverTo(const roster::NodeView& node, const failover::FailoverView& view, v1::ClusterNode* out) const;
  absl::StatusOr<v1::GetFailoverStatusResponse> Describe();

 private:
  // Zones whose loss would stop the cluster, each with what to do.
  std::vector<std::string> ZoneWarnings(const failover::FailoverView& view) const;

  const NodeContext& node_;
  const HubRole& role_;
};

}  // namespace aurora::cluster
