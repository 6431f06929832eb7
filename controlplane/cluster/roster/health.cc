#include "controlplane/cluster/roster/health.h"

namespace aurora::roster {

std::string_view Name(Status status) {
  switch (status) {
    case Status::kAlive:
      return "alive";
    case Status::kSuspect:
      return "suspect";
    case Status::kFailed:
      return "failed";
    case Status::kLeft:
      return "left";
  }
  return "failed";
}

std::string RoleOf(const NodeInfo& node) {
  if (node.cluster_role == "witness") {
    return "witness";
  }
  if (node.leaf()) {
    return "leaf";
  }
  return node.failover_mode == "single_node" ? "single" : "peer";
}

std::optional<faults::Fault> DataPlaneFault(const NodeView& node) {
  if (node.status != Status::kAlive || node.guest || node.role == "witness") {
    return std::nullopt;
  }
  const std::string& id = node.node_id;
  if (faults::IsFrozen(node.traffic_reason)) {
    return faults::Fault{faults::Code::kDataPlaneFrozen, id + ": " + faults::kDataPlaneIsFrozen, id};
  }
  if (node.data_plane != "down") {
    return std::nullopt;
  }
  if (node.had_data_plane) {
    return faults::Fault{faults::Code::kDataPlaneDown, id + ": " + faults::kDataPlaneIsDown, id};
  }
  return faults::Fault{faults::Code::kDataPlaneMissing, id + " has not reported a running data plane yet", id};
}

void AddDataPlaneReason(const NodeView& node, ClusterView& view) {
  if (auto fault = DataPlaneFault(node); fault.has_value() && fault->code != faults::Code::kDataPlaneMissing) {
    view.reasons.push_back(*std::move(fault));
  }
}

namespace {

Status JudgeLinked(Instant now, const Evidence& e) {
  switch (e.gossip) {
    case GossipState::kLeft:
      return Status::kLeft;
    case GossipState::kSuspect:
      return Status::kSuspect;
    case GossipState::kFailed: {
      // The stream of a dead machine stays up until TCP gives up. Only a stream that still carries frames contradicts
      // gossip.
      const Instant heard = e.last_frame > e.gossip_since ? e.last_frame : e.gossip_since;
      return now < heard + e.interval + kFrameSlack ? Status::kSuspect : Status::kFailed;
    }
    case GossipState::kUnknown:
    case GossipState::kAlive:
      return Status::kAlive;
  }
  return Status::kAlive;
}

}  // namespace

Status Judge(Instant now, const Evidence& e) {
  if (e.linked) {
    return JudgeLinked(now, e);
  }
  const bool recent = now < e.link_changed + kStreamGrace;
  switch (e.gossip) {
    case GossipState::kLeft:
      return Status::kLeft;
    case GossipState::kFailed:
      return Status::kFailed;
    case GossipState::kSuspect:
      return Status::kSuspect;
    case GossipState::kAlive:
      return recent && !e.other_uid ? Status::kAlive : Status::kSuspect;
    case GossipState::kUnknown:
      break;
  }
  const Duration patience = e.heard ? e.interval * 3 : kStreamGrace;
  return now < e.link_changed + patience ? Status::kSuspect : Status::kFailed;
}

std::string_view Explain(const Evidence& e, Status status) {
  switch (status) {
    case Status::kAlive:
      return "";
    case Status::kLeft:
      return "it left gracefully";
    case Status::kFailed:
      return e.gossip == GossipState::kFailed ? "gossip declared it dead" : "it is unreachable";
    case Status::kSuspect:
      break;
  }
  if (e.other_uid) {
    return "a node with another uid uses its node id";
  }
  if (e.gossip == GossipState::kFailed) {
    return "gossip declared it dead, but its Control stream is still up";
  }
  if (e.gossip == GossipState::kSuspect) {
    return "it does not respond to gossip probes";
  }
  return e.gossip == GossipState::kAlive ? "gossip sees it, but there is no Control stream (port 7947)"
                                         : "no Control stream and no gossip";
}

}  // namespace aurora::roster
