#include "controlplane/cluster/report/failover_status.h"

#include <algorithm>
#include <string>
#include <utility>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/members/peers.h"
#include "controlplane/verdicts/members.h"
#include "controlplane/verdicts/status.h"
#include "shared/log/log.h"

namespace aurora::cluster {

using election::Slot;

namespace {

std::string Ms(Duration d) {
  return std::to_string(d.millis()) + " ms";
}

// How long a crash of the leader interrupts service, computed from the timers. An operator compares it with what was
// observed.
std::string Budget(const election::Timers& t, size_t voters) {
  const auto later = static_cast<int64_t>(voters > 1 ? voters - 1 : 0);
  return "if the leader crashes: detection takes " + Ms(t.suspect) + " + rank (0 to " + std::to_string(later) + ") x " +
         Ms(t.rank_slot) + " + up to " + Ms(t.jitter) +
         ", then an election (one fsync per voter); the new leader serves once the old lease has " + "expired, " +
         Ms(t.promise) + " after its last renewal";
}

}  // namespace

AdviceFacts FailoverReport::Facts() const {
  AdviceFacts facts;
  facts.node_id = deps_.self.node_id;
  facts.region = deps_.self.settings.region;
  facts.exclusive = deps_.self.Exclusive();
  facts.leaf = deps_.role.leaf();
  facts.allows_stand_in = deps_.self.settings.AllowsStandIn();
  facts.promise = deps_.failover.settings().timers.promise;
  facts.view = deps_.failover.View();
  facts.stand_in = deps_.stand_in;
  facts.disk_problem = deps_.failover.disk_problem();
  if (facts.exclusive && !facts.leaf) {
    facts.members = deps_.roster.View(uv::Loop::Now());
  }

  for (const election::Uid& uid : facts.view.config.Voters()) {
    const streams::PeerState* peer = deps_.links.Find(uid);
    if (uid == deps_.self.uid) {
      facts.reached[uid] = {facts.node_id};
    } else if (peer != nullptr && peer->up) {
      facts.reached[uid] = {peer->node_id, peer->heartbeat == nullptr ? "" : peer->heartbeat->election_disk_problem()};
    }
  }
  return facts;
}

void FailoverReport::AddVotersTo(const failover::FailoverView& view,
                                 google::protobuf::RepeatedPtrField<v1::Voter>* out) const {
  const roster::ClusterView members = deps_.roster.View(uv::Loop::Now());
  for (const Slot& slot : view.config.slots) {
    v1::Voter* voter = out->Add();
    voter->set_node_id(slot.node_id);
    voter->set_node_uid(slot.uid);
    voter->set_leaving(slot.leaving);
    voter->set_self(slot.uid == deps_.self.uid);
    voter->set_leader(!slot.uid.empty() && slot.uid == view.leader);
    voter->set_able(std::find(view.able.begin(), view.able.end(), slot.uid) != view.able.end());
    const streams::PeerState* peer = slot.uid.empty() ? nullptr : deps_.links.Find(slot.uid);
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
    *voter->mutable_verdict() = verdicts::JudgeVoter(*voter);
  }
}

void FailoverReport::LogRisksOnce() {
  if (risks_logged_) {
    return;
  }
  for (const std::string& risk : QuorumRisks(Facts())) {
    log::Warn(risk);
    risks_logged_ = true;
  }
}

void FailoverReport::AddFailoverTo(const AdviceFacts& facts, const roster::ClusterView& members,
                                   v1::GetClusterStatusResponse* out) const {
  const failover::FailoverView& view = facts.view;
  for (const faults::Fault& reason : FailoverReasons(facts)) {
    verdicts::AddFault(reason, *out);
  }
  if (!deps_.stand_in.serving.node_id.empty()) {
    out->set_stand_in_id(deps_.stand_in.serving.node_id);
  }
  for (std::string& warning : ZoneWarnings(facts, members)) {
    verdicts::AddFault({faults::Code::kSinglePointOfFailure, std::move(warning)}, *out);
  }
  out->set_role(deps_.role.RoleNow());
  if (deps_.self.Leads()) {
    out->set_leader_id(NodeIdOf(deps_.self, deps_.links, view.leader));
    out->set_term(static_cast<int64_t>(view.term));
  }
  out->set_state(ClusterState(facts, out->reasons().empty() ? "healthy" : "degraded"));
}

// Names the leader that this node hears now, not what each node last said about itself.
void FailoverReport::AddFailoverTo(const roster::NodeView& node, const failover::FailoverView& view,
                                   v1::ClusterNode* out) const {
  const bool leader = deps_.self.Leads() && !node.uid.empty() && node.uid == view.leader;
  out->set_is_leader(leader);
  if (out->role() == "peer" && deps_.self.Exclusive()) {
    out->set_role(leader && view.leader_active ? "active" : "standby");
  }
}

absl::StatusOr<v1::GetFailoverStatusResponse> FailoverReport::Describe() {
  const AdviceFacts facts = Facts();
  const failover::FailoverView& view = facts.view;
  const election::Timers& timers = deps_.failover.settings().timers;
  v1::GetFailoverStatusResponse out;
  out.set_enabled(true);
  out.set_node_id(deps_.self.node_id);
  out.set_failover_mode(deps_.roster.self().failover_mode);
  out.set_profile(deps_.self.settings.election_profile == config::ElectionProfile::kLan ? "lan" : "aggressive");
  out.set_state(view.begun ? std::string(election::Name(view.role)) : "not-founded");
  out.set_active(view.active);
  out.set_leader_id(deps_.self.Leads() ? NodeIdOf(deps_.self, deps_.links, view.leader) : "");
  out.set_term(static_cast<int64_t>(view.term));
  if (!deps_.stand_in.serving.node_id.empty()) {
    out.set_stand_in_id(deps_.stand_in.serving.node_id);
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
  if (!deps_.self.Leads()) {
    out.add_explain("cluster.failover_mode is single_node: every node serves requests, and no leader is needed");
  } else if (!view.begun) {
    out.add_explain("this node has not joined a cluster yet; see `status` for the reason");
  } else if (!deps_.self.Exclusive()) {
    out.add_explain("cluster.failover_mode is active_active: every node serves requests, with or without a leader");
  }
  for (faults::Fault& reason : FailoverReasons(facts)) {
    out.add_explain(std::move(reason.text));
  }
  if (deps_.self.Exclusive() && view.begun) {
    out.add_explain(Budget(timers, view.config.VoterCount()));
  }
  out.set_switches(static_cast<int64_t>(deps_.failover.counters().switches));
  return out;
}

}  // namespace aurora::cluster
