// StandInDriver: connects the choice of a stand-in to the election, the Control streams and the role page, and keeps
// NodeContext::stand_in current. Source: docs/protocols/stand-in.md. Thread: the control loop's.
// Always: without cluster.without_quorum = serve, it sends no offer and never opens the gate.
#pragma once

#include <optional>
#include <string>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/node/context.h"
#include "controlplane/cluster/node/role.h"
#include "controlplane/cluster/stand_in/stand_in.h"
#include "shared/uv/timer.h"

namespace aurora::cluster {

class StandInDriver {
 public:
  StandInDriver(NodeContext& node, const HubRole& role);

  // Checks the settings of the members. Call this every second.
  void ReviewMembers();
  // Call this when the leader has changed.
  void Review();
  void OnOffer(const streams::PeerState& from, const v1::StandInOffer& offer);
  // This process is about to end, so the node stands in no longer.
  void BeginStop();

  bool serves() const { return core_.has_value() && core_->serves(); }
  // Returns false, and does nothing, unless this node stands in.
  bool HandOver(const std::string& successor);

 private:
  // What the hubs of a leaf have reported recently.
  struct HubReport {
    bool has_leader = false;
    failover::LeaderAddress stand_in;
  };

  std::string ForbiddingMember(const roster::ClusterView& view) const;
  std::optional<bool> PeersAllow(const roster::ClusterView& view) const;
  HubReport ReadHubs() const;
  standin::Facts Facts() const;
  failover::LeaderAddress AddressOf(const std::string& node_id) const;
  void Carry(const standin::Outbox& out);
  failover::LeaderAddress LikelySuccessor() const;
  void TellPage();
  void Announce(const failover::LeaderAddress& serving);

  NodeContext& node_;
  const HubRole& role_;
  std::optional<standin::StandIn> core_;  // present once the node belongs to a cluster
  uv::Timer tick_;
  failover::LeaderAddress on_page_;
  bool stopping_ = false;
};

}  // namespace aurora::cluster
