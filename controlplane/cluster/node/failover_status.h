// FailoverReport: the election in cluster/status, cluster/nodes and failover/status.
// Thread: the control loop's. Errors: none. Always: it changes nothing in the cluster.
#pragma once

#include <string>
#include <vector>

#include "controlplane/cluster/node/context.h"
#include "controlplane/cluster/node/role.h"
#include "controlplane/cluster/stand_in/diagnosis.h"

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
  // Logs the single failures that would stop the cluster, as soon as they are known after a start.
  void LogRisksOnce();

 private:
  // Zones whose loss would stop the cluster, each with what to do.
  std::vector<std::string> ZoneWarnings(const failover::FailoverView& view) const;
  // The same for the losses that would stop it only because no majority remains.
  std::vector<std::string> QuorumRisks(const failover::FailoverView& view) const;
  bool LacksLeader(const failover::FailoverView& view) const;
  std::vector<standin::Voter> VoterFacts(const election::Config& config) const;
  void AddDiskProblems(const failover::FailoverView& view, std::vector<std::string>& reasons) const;
  // Returns what keeps nodes from standing in, and how to allow it.
  std::string StandInAdvice() const;

  const NodeContext& node_;
  const HubRole& role_;
  bool risks_logged_ = false;
};

}  // namespace aurora::cluster
