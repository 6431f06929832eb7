#include "controlplane/cluster/node/heartbeat.h"

#include <utility>

#include "controlplane/cluster/members/frames.h"
#include "controlplane/cluster/members/peers.h"

namespace aurora::cluster {

roster::LocalState Heartbeat::LocalState() const {
  roster::LocalState local = deps_.local();
  local.gossip_keys = deps_.ring.Fingerprints();
  if (std::string problem = deps_.sync.Problem(); !problem.empty()) {
    local.problem = std::move(problem);  // It is the most urgent one.
  } else if (const std::string& lag = deps_.sync.LagProblem(); !lag.empty()) {
    local.problem += (local.problem.empty() ? "" : "; ") + lag;
  }
  local.lag_ms = deps_.sync.Lag().millis();
  local.drained = deps_.failover.drained();

  traffic::Decision decision = deps_.traffic.Decide(Scope::kPeers);
  local.cordoned = deps_.traffic.rotation().cordon().scope != rolepage::CordonScope::kNone;
  local.unready = !decision.ready;
  local.traffic_reason = std::move(decision.why);
  return local;
}

void Heartbeat::Send() {
  v1::Heartbeat heartbeat = ToProto(deps_.roster.Heartbeat(), deps_.role.RoleNow());
  heartbeat.set_election_disk_problem(deps_.failover.disk_problem());
  AddTraffic(heartbeat);
  AddFindings(heartbeat);
  deps_.links.Broadcast(heartbeat);
}

void Heartbeat::SendNewFindings() {
  v1::Heartbeat findings;
  AddFindings(findings);
  if (std::string encoded = findings.SerializeAsString(); encoded != sent_findings_) {
    sent_findings_ = std::move(encoded);
    Send();
  }
}

void Heartbeat::SendToLeaves() {
  if (deps_.role.attached().empty()) {
    return;
  }
  Send();  // The leader's address may change without an event.

  // A leaf stands in when its hubs have been silent for traffic::kHubReportLifetime, so silence must mean a failure.
  if (deps_.self.settings.AllowsStandIn()) {
    for (const std::string& uid : LinkedUids(deps_.links)) {
      if (const streams::PeerState* const peer = deps_.links.Find(uid); peer != nullptr && IsLeafPeer(*peer)) {
        deps_.links.RepeatHeartbeat(uid);
      }
    }
  }
}

void Heartbeat::AddTraffic(v1::Heartbeat& heartbeat) const {
  for (const roster::ReadyNode& node : deps_.traffic.rotation().ready_sample()) {
    v1::ReadyNode& ready = *heartbeat.add_ready_nodes();
    ready.set_node_id(node.node_id);
    ready.set_region(node.region);
    ready.set_cordoned(node.cordoned);
  }
  if (deps_.self.Exclusive() && !deps_.role.attached().empty()) {
    const failover::LeaderAddress& leader = deps_.failover.leader_address();
    heartbeat.mutable_leader()->set_term(leader.term);
    heartbeat.mutable_leader()->set_node_id(leader.node_id);
    heartbeat.mutable_leader()->set_peer_addr(leader.address);
  }

  const failover::StandInView& stand_in = deps_.traffic.stand_in().view();
  if (!stand_in.serving.node_id.empty()) {
    heartbeat.mutable_stand_in()->set_node_id(stand_in.serving.node_id);
    heartbeat.mutable_stand_in()->set_peer_addr(stand_in.serving.address);
  }
  heartbeat.set_forbids_stand_in(stand_in.forbidden_by);

  const v1::ReachState& reach = deps_.traffic.reach().state();
  heartbeat.set_reach(reach.report());
  *heartbeat.mutable_provider_faults() = reach.faults();
  *heartbeat.mutable_provider_warnings() = reach.warnings();
}

void Heartbeat::AddFindings(v1::Heartbeat& heartbeat) const {
  if (deps_.yielding.unused()) {
    heartbeat.set_cluster_unused(true);
    heartbeat.set_rival_cluster_id(deps_.yielding.rival().cluster_id);
    heartbeat.set_rival_gossip_addr(deps_.yielding.rival().gossip_addr);
    heartbeat.set_yields(deps_.yielding.yields());
  }
  const std::vector<std::string> findings = deps_.causes.findings();
  heartbeat.mutable_findings()->Add(findings.begin(), findings.end());

  // Peers relay and show the texts of this field, whatever they are about.
  if (std::string warning = deps_.warning(); !warning.empty()) {
    heartbeat.add_provider_warnings(std::move(warning));
  }
}

}  // namespace aurora::cluster
