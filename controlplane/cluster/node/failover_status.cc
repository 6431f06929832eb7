#include "controlplane/cluster/node/failover_status.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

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

// Everything that an operator should know about the election, with what to do about it.
std::vector<std::string> FailoverReport::FailoverReasons(const failover::FailoverView& view) const {
  std::vector<std::string> reasons;
  if (!node_.Leads() || !view.begun || role_.leaf()) {
    return reasons;
  }
  const size_t voters = view.config.VoterCount();
  const size_t reached = VotersReached(view.config);
  if (!view.warning.empty()) {
    reasons.push_back(view.warning);
  }
  if (voters > 0 && reached < view.config.Quorum()) {
    reasons.push_back("this node reaches " + std::to_string(reached) + " of " + std::to_string(voters) +
                      " voters (config " + ConfigText(view.config.id) + ") and " +
                      std::to_string(view.config.Quorum()) + " are needed for a leader");
  } else if (reached < voters && voters > 1) {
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
  if (!view.disk_ok) {
    reasons.push_back("writes to election.db fail or are too slow: this node does not vote or campaign");
  }
  if (view.drained) {
    reasons.push_back("this node is drained: it cannot become the leader until `nodes undrain " +
                      node_.settings.node_id + "`");
  }
  return reasons;
}

std::vector<std::string> FailoverReport::ZoneWarnings(const failover::FailoverView& view) const {
  std::vector<std::string> warnings;
  const size_t voters = view.config.VoterCount();
  const roster::ClusterView members = role_.ViewWithLeaves();
  std::map<election::Uid, std::string> zone_of;
  for (const roster::NodeView& node : members.nodes) {
    zone_of[node.uid] = ZoneIn(node.region, node.zone);
  }
  // Votes matter only where there is a takeover.
  const std::vector<std::string> fatal =
      node_.Exclusive() && voters >= 3 ? election::FatalZones(view.config, zone_of) : std::vector<std::string>();
  if (const std::vector<const roster::NodeView*> serving = ServingInOneZone(members); !serving.empty()) {
    const std::string zone = ZoneIn(serving.front()->region, serving.front()->zone);
    if (std::find(fatal.begin(), fatal.end(), zone) == fatal.end()) {
      warnings.push_back("losing zone " + zone + " would stop the cluster: all " + std::to_string(serving.size()) +
                         " serving nodes are in it; run one in another zone");
    }
  }
  for (const std::string& zone : fatal) {
    std::string there;
    for (const Slot& slot : view.config.slots) {
      if (!slot.uid.empty() && zone_of[slot.uid] == zone) {
        there += (there.empty() ? "" : ", ") + slot.node_id;
      }
    }
    warnings.push_back("losing zone " + zone + " would stop the cluster: most of its " + std::to_string(voters) +
                       " voters are in it (" + there + "); run nodes or witnesses in three zones");
  }
  return warnings;
}

// The states no_leader and partitioned take precedence over other problems.
std::string FailoverReport::ClusterState(const failover::FailoverView& view, const std::string& otherwise) const {
  if (!node_.Exclusive() || !view.begun || role_.leaf()) {
    return otherwise;
  }
  const Duration patience = node_.failover->settings().timers.promise * 2;
  if (view.leader.empty() && view.leaderless > patience) {
    return VotersReached(view.config) < view.config.Quorum() ? "partitioned" : "no_leader";
  }
  return otherwise;
}

void FailoverReport::AddFailoverTo(v1::GetClusterStatusResponse* out) const {
  const failover::FailoverView view = node_.failover->View();
  if (node_.Exclusive()) {
    for (std::string& reason : FailoverReasons(view)) {
      out->add_reasons(std::move(reason));
    }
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
  }
  for (std::string& reason : FailoverReasons(view)) {
    out.add_explain(std::move(reason));
  }
  if (node_.Leads() && view.begun) {
    out.add_explain(Budget(timers, view.config.VoterCount()));
  }
  out.set_switches(static_cast<int64_t>(node_.failover->counters().switches));
  return out;
}

}  // namespace aurora::cluster
