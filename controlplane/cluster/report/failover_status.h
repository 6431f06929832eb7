// FailoverReport: the election in cluster/status, cluster/nodes and failover/status.
// Thread: the control loop's. Errors: none. Always: it changes nothing in the cluster.
#pragma once

#include <string>

#include "aurora/v1/admin.pb.h"
#include "controlplane/cluster/failover/failover.h"
#include "controlplane/cluster/failover/view.h"
#include "controlplane/cluster/members/role.h"
#include "controlplane/cluster/members/self.h"
#include "controlplane/cluster/report/advice.h"
#include "controlplane/cluster/roster/roster.h"
#include "controlplane/cluster/transport/links.h"

namespace aurora::cluster {

class FailoverReport {
 public:
  struct Deps {
    const Self& self;
    const roster::Roster& roster;
    const streams::Links& links;
    const failover::Failover& failover;
    const HubRole& role;
    const failover::StandInView& stand_in;
  };

  explicit FailoverReport(Deps deps) : deps_(deps) {}

  AdviceFacts Facts() const;
  void AddVotersTo(const failover::FailoverView& view, google::protobuf::RepeatedPtrField<v1::Voter>* out) const;
  // `members` includes the leaves.
  void AddFailoverTo(const AdviceFacts& facts, const roster::ClusterView& members,
                     v1::GetClusterStatusResponse* out) const;
  void AddFailoverTo(const roster::NodeView& node, const failover::FailoverView& view, v1::ClusterNode* out) const;
  absl::StatusOr<v1::GetFailoverStatusResponse> Describe();
  // Logs the single failures that would stop the cluster, as soon as they are known after a start.
  void LogRisksOnce();

 private:
  const Deps deps_;
  bool risks_logged_ = false;
};

}  // namespace aurora::cluster
