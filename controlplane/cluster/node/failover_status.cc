#include "controlplane/cluster/node/failover_status.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "shared/log/log.h"

namespace aurora::cluster {

using election::Slot;

namespace {

std::string Ms(Duration d) { return std::to_string(d.millis()) + " ms"; }

std::string ConfigText(const election::ConfigId& id) {
  return std::to_string(id.term) + "." + std::to_string(id.version);
}

// How long a crash of the leader interrupts service, computed from the timers. An operator compares it with what was
// observed.
std::string Budget(const election::Timers& t, size_t voters) {
  const auto later = static_cast<int64_t>(voters > 1 ? voters - 1 : 0);
  return "if the leader crashes: detection takes " + Ms(t.suspect) + " + rank (0 to " + std::to_string(later) +
         ") x " + Ms(t.rank_slot) + " + up to " + Ms(t.jitter) +
         ", then an election (one fsync per voter); the new leader serves once the old lease has " +
         "expired, " + Ms(t.promise) + " after its last renewal";
}

// The nodes that can serve, if they are several and all name the same zone; otherwise none.
std::vector<const roster::NodeView*> ServingInOneZone(const roster::ClusterView& members) {
  std::vector<const roster::NodeView*> serving;
  for (const roster::NodeView& node : members.nodes) {
    const bool gone = node.status == roster::Status::kFailed || node.status == roster::Status::kLeft;
    if (!gone && !node.guest && node.role != "witness") {
      serving.push_back(&node);
    }
  }
  const bool together = std::all_of(serving.begin(), serving.end(), [&](const roster::NodeView* node) {
    return !node->zone.empty() && node->zone == serving.front()->zone && node->region == serving.front()->region;
  });
  return together && serving.size() > 1 ? serving : std::vector<const roster::NodeView*>();
}

// Names the zones or regions whose loss leaves no majority. `place_of` has the zone or region of each node.
std::vector<std::string> FatalPlaces(const election::Config& config, const std::string& kind,
                                     const std::map<election::Uid, std::string>& place_of) {
  std::vector<std::string> warnings;
  for (const std::string& place : election::FatalZones(config, place_of)) {
    std::string there;
    for (const Slot& slot : config.slots) {
      if (const auto at = place_of.find(slot.uid); !slot.uid.empty() && at != place_of.end() && at->second == place) {
        there += (there.empty() ? "" : ", ") + slot.node_id;
      }
    }
    warnings.push_back("losing " + kind + " " + place + " would stop the cluster: most of its " +
                       std::to_string(config.VoterCount()) + " voters are in it (" + there +
                       "); run nodes or witnesses in three " + kind + "s");
  }
  return warnings;
}

}  // namespace

size_t FailoverReport::VotersReached(const election::Config& config) const {
  return static_cast<size_t>(std::count_if(config.slots.begin(), config.slots.end(), [&](const Slot& slot) {
    const streams::PeerState* peer = slot.uid.empty() ? nullptr : node_.links->Find(slot.uid);
    return slot.uid == node_.deps.node_uid || (peer != nullptr && peer->up);
  }));
}

void FailoverReport::AddVotersTo(const failover::FailoverView& view,
                                 google::protobuf::RepeatedPtrField<v1::Voter>* out) const {
  const roster::ClusterView members = node_.roster->View(uv::Loop::Now());
  for (const Slot& slot : view.config.slots) {
    v1::Voter* voter = out->Add();
    voter->set_node_id(slot.node_id);
    voter->set_node_uid(slot.uid);
    voter->set_leaving(slot.leaving);
    voter->set_self(slot.uid == node_.deps.node_uid);
    voter->set_leader(!slot.uid.empty() && slot.uid == view.leader);
    voter->set_able(std::find(view.able.begin(), view.able.end(), slot.uid) != view.able.end());
    const streams::PeerState* peer = slot.uid.empty() ? nullptr : node_.links->Find(slot.uid);
    voter->set_connected(voter->self() || (peer != nullptr && peer->up));
    const auto same_id = std::find_if(members.nodes.begin(), members.nodes.end(),
                                      [&](const roster::NodeView& n) { return n.node_id == slot.node_id; });
    voter->set_member(same_id != members.nodes.end() && same_id->uid == slot.uid);
    if (slot.uid.empty()) {
      voter->set_note("waiting for the node to join");
    } else if (same_id != members.nodes.end() && !voter->member() && !same_id->uid.empty()) {
      voter->set_note("the node rejoined with a new uid; the leader will restore its vote");
    } else if (!voter->connected()) {
      voter->set_note("not connected");
    }
  }
}

// A failover that takes its usual time is no fault.
bool FailoverReport::LacksLeader(const failover::FailoverView& view) const {
  return view.leader.empty() && view.leaderless > node_.failover->settings().timers.promise * 2;
}

std::vector<standin::Voter> FailoverReport::VoterFacts(const election::Config& config) const {
  const roster::ClusterView members = node_.roster->View(uv::Loop::Now());
  std::vector<standin::Voter> voters;
  for (const Slot& slot : config.slots) {
    if (slot.uid.empty()) {
      continue;
    }
    standin::Voter& voter = voters.emplace_back(standin::Voter{.node_id = slot.node_id});
    auto member = std::ranges::find(members.nodes, slot.uid, &roster::NodeView::uid);
    if (member == members.nodes.end()) {
      member = std::ranges::find(members.nodes, slot.node_id, &roster::NodeView::node_id);
    }
    const streams::PeerState* peer = node_.links->Find(slot.uid);

    if (member == members.nodes.end() || member->guest) {
      voter.presence = standin::Presence::kRemoved;
    } else if (member->uid != slot.uid && !member->uid.empty()) {
      voter.presence = standin::Presence::kLostDisk;
    } else if (member->status == roster::Status::kFailed || member->status == roster::Status::kLeft) {
      voter.presence = standin::Presence::kDown;
      voter.region = member->region;
    } else if (!member->self && (peer == nullptr || !peer->up)) {
      voter.presence = standin::Presence::kDisconnected;
    } else {
      voter.can_serve = member->data_plane == "up" && !member->unready && !member->drained;
    }
  }
  return voters;
}

void FailoverReport::AddDiskProblems(const failover::FailoverView& view, std::vector<std::string>& reasons) const {
  if (const std::string& problem = node_.failover->disk_problem(); !problem.empty()) {
    reasons.push_back(problem + ": this node does not vote or campaign; repair its disk");
  }
  for (const election::Uid& uid : view.config.Voters()) {
    const streams::PeerState* peer = node_.links->Find(uid);
    if (peer != nullptr && peer->up && peer->heartbeat != nullptr &&
        !peer->heartbeat->election_disk_problem().empty()) {
      reasons.push_back("voter " + peer->node_id + ": " +
                        peer->heartbeat->election_disk_problem().substr(0, roster::kTextMax) + "; repair its disk");
    }
  }
}

std::string FailoverReport::StandInAdvice() const {
  if (!node_.settings.AllowsStandIn()) {
    return "to serve without a majority, set CLUSTER_WITHOUT_QUORUM=serve on every node (both sides of a partition can "
           "then call providers)";
  }
  const std::string& member = node_.stand_in.forbidden_by;
  if (member.empty()) {
    return "CLUSTER_WITHOUT_QUORUM=serve has no effect until all members are known to have it; see `status` on the "
           "other hubs";
  }
  return "CLUSTER_WITHOUT_QUORUM=serve has no effect, because " + member +
         " lacks it: set it there, or run `aurora-ctl nodes remove " + member + "` if that node is gone";
}

// Everything that an operator should know about the election, with what to do about it.
std::vector<std::string> FailoverReport::FailoverReasons(const failover::FailoverView& view) const {
  std::vector<std::string> reasons;
  if (const std::string& stand_in = node_.stand_in.serving.node_id; !stand_in.empty()) {
    reasons.push_back(stand_in + " serves as a stand-in, because this node knows no leader");
  }
  if (!node_.Exclusive() || !view.begun || role_.leaf()) {
    return reasons;
  }
  const size_t voters = view.config.VoterCount();
  const size_t reached = VotersReached(view.config);
  // The election knows only that a leader is missing, but not why, and it does not know that a stand-in would serve.
  const bool warning_applies = voters == 0 || (!view.leader.empty() && (voters > 1 || !node_.stand_in.allowed));
  if (!view.warning.empty() && warning_applies) {
    reasons.push_back(view.warning);
  }
  if (LacksLeader(view)) {
    std::ranges::move(standin::ExplainMissingLeader(VoterFacts(view.config)), std::back_inserter(reasons));
  }
  if (voters > 0 && reached < view.config.Quorum()) {
    reasons.push_back("this node reaches " + std::to_string(reached) + " of " + std::to_string(voters) +
                      " voters (config " + ConfigText(view.config.id) + ") and " +
                      std::to_string(view.config.Quorum()) + " are needed for a leader");
  } else if (reached < voters && !LacksLeader(view)) {
    for (const Slot& slot : view.config.slots) {
      const streams::PeerState* peer = slot.uid.empty() ? nullptr : node_.links->Find(slot.uid);
      if (!slot.uid.empty() && slot.uid != node_.deps.node_uid && (peer == nullptr || !peer->up)) {
        reasons.push_back("voter " + slot.node_id + " is not connected: " +
                          (reached == view.config.Quorum() ? "one more failure loses quorum"
                                                           : std::to_string(reached - view.config.Quorum()) +
                                                                 " more can fail without losing quorum"));
      }
    }
  }
  AddDiskProblems(view, reasons);
  if (LacksLeader(view) && !node_.stand_in.allowed) {
    const bool needs_removal = reached < voters && !node_.settings.AllowsStandIn();
    reasons.push_back(StandInAdvice() + (needs_removal ? "; a node that is gone needs `aurora-ctl nodes remove`" : ""));
  }
  if (view.drained) {
    reasons.push_back("this node is drained: it cannot become the leader until `nodes undrain " +
                      node_.settings.node_id + "`");
  }
  return reasons;
}

std::vector<std::string> FailoverReport::QuorumRisks(const failover::FailoverView& view) const {
  if (!node_.Exclusive() || node_.stand_in.allowed || role_.leaf()) {
    return {};
  }
  const roster::ClusterView members = node_.roster->View(uv::Loop::Now());
  std::map<election::Uid, std::string> zone_of;
  std::map<election::Uid, std::string> region_of;
  bool spans_regions = false;
  for (const roster::NodeView& node : members.nodes) {
    zone_of[node.uid] = ZoneIn(node.region, node.zone);
    region_of[node.uid] = node.region;
    spans_regions |= !node.region.empty() && node.region != node_.settings.region;
  }

  std::vector<std::string> risks;
  if (const std::vector<election::Uid> voters = view.config.Voters(); voters.size() >= 3) {
    risks = FatalPlaces(view.config, "zone", zone_of);
    if (risks.empty() && spans_regions) {
      risks = FatalPlaces(view.config, "region", region_of);
    }
  } else if (voters.size() == 1 && members.node_count == 2) {
    risks.push_back("losing " + view.config.Find(voters.front())->node_id +
                    " would stop the cluster: it has the only vote");
  }
  for (std::string& risk : risks) {
    risk += "; " + StandInAdvice();
  }
  return risks;
}

std::vector<std::string> FailoverReport::ZoneWarnings(const failover::FailoverView& view) const {
  std::vector<std::string> warnings = QuorumRisks(view);
  if (warnings.empty() && view.begun && node_.settings.AllowsStandIn() && !node_.stand_in.allowed) {
    warnings.push_back(StandInAdvice());
  }

  const roster::ClusterView members = role_.ViewWithLeaves();
  if (const std::vector<const roster::NodeView*> serving = ServingInOneZone(members); !serving.empty()) {
    const std::string loss = "losing zone " + ZoneIn(serving.front()->region, serving.front()->zone) + " would stop";
    if (std::ranges::none_of(warnings, [&loss](const std::string& warning) { return warning.starts_with(loss); })) {
      warnings.push_back(loss + " the cluster: all " + std::to_string(serving.size()) +
                         " serving nodes are in it; run one in another zone");
    }
  }
  return warnings;
}

void FailoverReport::LogRisksOnce() {
  if (risks_logged_) {
    return;
  }
  for (const std::string& risk : QuorumRisks(node_.failover->View())) {
    log::Warn(risk);
    risks_logged_ = true;
  }
}

// The states no_leader and partitioned take precedence over other problems. Both mean that nothing is served.
std::string FailoverReport::ClusterState(const failover::FailoverView& view, const std::string& otherwise) const {
  if (!node_.Exclusive() || !view.begun || role_.leaf()) {
    return otherwise;
  }
  if (LacksLeader(view) && node_.stand_in.serving.node_id.empty()) {
    return VotersReached(view.config) < view.config.Quorum() ? "partitioned" : "no_leader";
  }
  return otherwise;
}

void FailoverReport::AddFailoverTo(v1::GetClusterStatusResponse* out) const {
  const failover::FailoverView view = node_.failover->View();
  for (std::string& reason : FailoverReasons(view)) {
    out->add_reasons(std::move(reason));
  }
  if (!node_.stand_in.serving.node_id.empty()) {
    out->set_stand_in_id(node_.stand_in.serving.node_id);
  }
  for (std::string& warning : ZoneWarnings(view)) {
    out->add_warnings(std::move(warning));
  }
  out->set_role(role_.RoleNow());
  if (node_.Leads()) {
    out->set_leader_id(node_.NodeIdOf(view.leader));
    out->set_term(static_cast<int64_t>(view.term));
  }
  out->set_state(ClusterState(view, out->reasons().empty() ? "healthy" : "degraded"));
}

// Names the leader that this node hears now, not what each node last said about itself.
void FailoverReport::AddFailoverTo(const roster::NodeView& node, const failover::FailoverView& view,
                                   v1::ClusterNode* out) const {
  const bool leader = node_.Leads() && !node.uid.empty() && node.uid == view.leader;
  out->set_is_leader(leader);
  if (out->role() == "peer" && node_.Exclusive()) {
    out->set_role(leader && view.leader_active ? "active" : "standby");
  }
}

absl::StatusOr<v1::GetFailoverStatusResponse> FailoverReport::Describe() {
  const failover::FailoverView view = node_.failover->View();
  const election::Timers& timers = node_.failover->settings().timers;
  v1::GetFailoverStatusResponse out;
  out.set_enabled(true);
  out.set_node_id(node_.settings.node_id);
  out.set_failover_mode(node_.roster->self().failover_mode);
  out.set_profile(node_.settings.election_profile == config::ElectionProfile::kLan ? "lan" : "aggressive");
  out.set_state(view.begun ? std::string(election::Name(view.role)) : "not-founded");
  out.set_active(view.active);
  out.set_leader_id(node_.Leads() ? node_.NodeIdOf(view.leader) : "");
  out.set_term(static_cast<int64_t>(view.term));
  if (!node_.stand_in.serving.node_id.empty()) {
    out.set_stand_in_id(node_.stand_in.serving.node_id);
  }
  out.set_lease_remaining_ms(view.lease_remaining.millis());
  out.set_barrier_remaining_ms(view.barrier_remaining.millis());
  out.set_promise_remaining_ms(view.promise_remaining.millis());
  out.set_config(ConfigText(view.config.id));
  out.set_quorum(view.config.slots.empty() ? 0 : static_cast<int32_t>(view.config.Quorum()));
  AddVotersTo(view, out.mutable_voters());
  out.set_disk_ok(view.disk_ok);
  out.set_drained(view.drained);
  v1::FailoverTimers* t = out.mutable_timers();
  t->set_renew_ms(timers.renew.millis());
  t->set_promise_ms(timers.promise.millis());
  t->set_lease_ms(election::LeaseOf(timers.promise).millis());
  t->set_suspect_ms(timers.suspect.millis());
  t->set_rank_slot_ms(timers.rank_slot.millis());
  t->set_jitter_ms(timers.jitter.millis());
  t->set_vote_timeout_ms(timers.vote_timeout.millis());
  if (!node_.Leads()) {
    out.add_explain("cluster.failover_mode is single_node: every node serves requests, and no leader is needed");
  } else if (!view.begun) {
    out.add_explain("this node has not joined a cluster yet; see `status` for the reason");
  } else if (!node_.Exclusive()) {
    out.add_explain("cluster.failover_mode is active_active: every node serves requests, with or without a leader");
  }
  for (std::string& reason : FailoverReasons(view)) {
    out.add_explain(std::move(reason));
  }
  if (node_.Exclusive() && view.begun) {
    out.add_explain(Budget(timers, view.config.VoterCount()));
  }
  out.set_switches(static_cast<int64_t>(node_.failover->counters().switches));
  return out;
}

}  // namespace aurora::cluster
