#include "controlplane/cluster/traffic/decision.h"

#include <algorithm>
#include <span>
#include <utility>

#include "controlplane/cluster/roster/nearest.h"
#include "shared/base/status.h"
#include "shared/readiness/readiness.h"

namespace aurora::cluster::traffic {
namespace {

using readiness::CordonScope;

// ---- The data plane and its region

// A data plane without a report is assumed to reach its providers.
regions::Local ReachedProviders(const DataPlaneFacts& data_plane) {
  if (!data_plane.providers.has_value()) {
    return {.has_provider = true};
  }

  regions::Local local;
  for (const ProviderFacts& provider : *data_plane.providers) {
    local.has_provider |= provider.reached;
    local.has_remote_provider |= provider.reached && !provider.loopback && !provider.doubted;
  }
  return local;
}

// ---- Standing in for a leader

// What the hubs of a leaf have reported recently.
struct HubReport {
  bool has_leader = false;
  Address stand_in = {};
};

HubReport ReadHubs(std::span<const Peer> hubs) {
  HubReport report;
  for (const Peer& hub : hubs) {
    if (!hub.heartbeat_age.has_value() || *hub.heartbeat_age > kHubReportLifetime) {
      continue;
    }
    if (!hub.stand_in_id.empty()) {
      report.stand_in = {std::string(hub.stand_in_id), std::string(hub.stand_in_address)};
    } else if (hub.names_leader) {
      return {.has_leader = true};
    }
  }
  return report;
}

standin::Facts ChanceToStandIn(const Facts& facts, const HubReport& hubs) {
  standin::Facts chance;
  chance.allowed = facts.stand_in.allowed;
  chance.can_serve = facts.election.can_serve && !facts.stand_in.stopping;
  chance.leaf = facts.self.leaf;

  if (facts.self.leaf) {
    const bool hub_serves = hubs.has_leader || !hubs.stand_in.node_id.empty();
    chance.leader = hub_serves ? standin::Leader::kActive : standin::Leader::kNone;
  } else if (facts.election.has_leader) {
    chance.leader = facts.election.leader_active ? standin::Leader::kActive : standin::Leader::kElected;
    chance.term = facts.election.term;
  }
  return chance;
}

// The settings of a node that only gossip has shown are unknown.
bool HasSentHello(const roster::NodeView& node) {
  return node.accepted && !node.version.empty();
}

std::string ForbiddingMember(const Facts& facts, std::span<const Member> members) {
  const auto forbids = [&facts](const roster::NodeView& node) {
    // A node that has left can return as the leader only if it still has a vote.
    const bool counts = node.status != roster::Status::kLeft || facts.election.voters.Votes(node.uid);
    return HasSentHello(node) && counts && !node.allows_stand_in;
  };

  // A leaf remembers hubs that it no longer uses, whose settings may have changed since.
  if (const auto hub = std::ranges::find_if(members, forbids, &Member::node);
      hub != members.end() && !facts.self.leaf) {
    return hub->node.node_id;
  }
  const auto peer = std::ranges::find(facts.peers, false, &Peer::allows_stand_in);
  return peer == facts.peers.end() ? "" : std::string(peer->node_id);
}

// Other hubs may know members that this node has never met. Returns nothing if no hub is connected.
std::optional<bool> PeersAllow(const Facts& facts, std::span<const Member> members) {
  std::optional<bool> allow;
  for (const Peer& peer : facts.peers) {
    if (!peer.heartbeat_age.has_value() || peer.leaf) {
      continue;
    }
    const auto is_named = [&peer](const roster::NodeView& node) {
      return node.node_id == peer.forbids_stand_in && HasSentHello(node);
    };
    const bool is_known_here = !facts.self.leaf && std::ranges::any_of(members, is_named, &Member::node);
    allow = allow.value_or(true) && (peer.forbids_stand_in.empty() || is_known_here);
  }
  return allow;
}

// A hub stores the members, so it can decide alone. A leaf keeps what its hubs last said.
Permission PermitStandIn(const Facts& facts, std::span<const Member> members) {
  const bool peers_allow = PeersAllow(facts, members).value_or(!facts.self.leaf || facts.stand_in.allowed);
  const std::string member = ForbiddingMember(facts, members);
  return {.allowed = peers_allow && member.empty(), .forbidden_by = member};
}

std::vector<std::string> PossibleLeaders(const Facts& facts) {
  // A stand-in that has just handed over keeps the list, or its waiting requests would give up before they notice.
  const bool among_stand_ins = facts.stand_in.serves || (facts.stand_in.allowed && !facts.election.has_leader);
  // The only voter passes its vote on together with the lease.
  const bool needs_vote = !among_stand_ins && facts.election.voters.VoterCount() > 1;

  std::vector<std::string> uids;
  for (const Peer& peer : facts.peers) {
    const bool may_follow = needs_vote ? facts.election.voters.Votes(peer.uid) : !facts.self.leaf && !peer.leaf;
    if (may_follow && !peer.drained) {
      uids.emplace_back(peer.uid);
    }
  }
  return uids;
}

// ---- Where requests are forwarded

Address AddressOf(const Facts& facts, std::string_view node_id) {
  if (node_id == facts.self.node_id) {
    return {std::string(node_id), std::string(facts.self.address)};
  }
  const auto peer = std::ranges::find(facts.peers, node_id, &Peer::node_id);
  return peer == facts.peers.end() ? Address() : Address{std::string(node_id), std::string(peer->address)};
}

// The guess is certain only if one other node can serve.
Address LikelySuccessor(const Facts& facts) {
  std::string_view node_id;
  for (const Peer& peer : facts.peers) {
    const bool can_serve = !peer.leaf && peer.data_plane_up && !peer.drained;
    if (can_serve && (node_id.empty() || peer.node_id < node_id)) {
      node_id = peer.node_id;
    }
  }
  return AddressOf(facts, node_id);
}

bool HasOwnProblem(std::span<const Member> members) {
  return std::ranges::any_of(members, [](const Member& member) { return member.node.self && member.has_problem; });
}

// A sick node cannot replace another. But a problem that all nodes have must not prevent their maintenance.
bool IsSick(const Member& member, bool has_own_problem) {
  return member.lost_provider || (member.has_problem && !has_own_problem);
}

Address NearestNode(const Facts& facts, std::span<const Member> members) {
  const bool has_own_problem = HasOwnProblem(members);
  roster::ClusterView view;
  for (const Member& member : members) {
    view.nodes.emplace_back(member.node).unready |= IsSick(member, has_own_problem);
  }

  const roster::NodeView* const nearest = roster::Nearest(view);
  if (nearest == nullptr) {
    return {};
  }
  const auto peer = std::ranges::find(facts.peers, std::string_view(nearest->uid), &Peer::uid);
  if (peer == facts.peers.end() || peer->address.empty()) {
    return {};
  }
  return {nearest->node_id, std::string(peer->address)};
}

// ---- Leaving the load balancer

struct ReadyNodes {
  std::vector<roster::ReadyNode> all;
  std::vector<roster::ReadyNode> healthy;
};

void AddReadyNodes(const OwnFacts& self, std::span<const Member> members, bool has_own_problem, ReadyNodes& ready) {
  for (const Member& member : members) {
    // A hub that was killed stays alive in the view for some seconds, but its stream ends at once.
    const roster::NodeView& node = member.node;
    const bool is_present = member.linked || node.self || node.role == "leaf";
    if (roster::IsReady(node) && is_present) {
      ready.all.push_back({node.node_id, node.region, node.cordoned});
      if (!IsSick(member, has_own_problem)) {
        ready.healthy.push_back(ready.all.back());
      }
    }

    // A leaf sees only its hubs, and learns of the other nodes from them.
    if (self.leaf && member.linked && node.status == roster::Status::kAlive) {
      ready.all.insert(ready.all.end(), member.ready_nodes.begin(), member.ready_nodes.end());
      ready.healthy.insert(ready.healthy.end(), member.ready_nodes.begin(), member.ready_nodes.end());
    }
  }
}

Substitute ClosestSubstitute(const OwnFacts& self, std::span<const roster::ReadyNode> healthy) {
  if (roster::HasSubstitute(healthy, self.node_id, self.region)) {
    return Substitute::kOwnRegion;
  }
  return roster::HasSubstitute(healthy, self.node_id, std::nullopt) ? Substitute::kOtherRegion : Substitute::kNone;
}

bool OthersServe(const Facts& facts, std::span<const roster::ReadyNode> ready) {
  const std::string_view self = facts.self.node_id;
  const std::string_view leader = facts.election.leader_id;
  if (facts.self.exclusive && (leader.empty() || leader == self)) {
    return false;
  }
  return std::ranges::any_of(ready, [self](const roster::ReadyNode& node) { return node.node_id != self; });
}

Rotation DecideRotation(const Facts& facts, std::span<const Member> members, std::span<const Member> leaves) {
  const bool has_own_problem = HasOwnProblem(members);
  ReadyNodes ready;
  AddReadyNodes(facts.self, members, has_own_problem, ready);
  AddReadyNodes(facts.self, leaves, has_own_problem, ready);

  Rotation rotation;
  rotation.others_serve = OthersServe(facts, ready.all);
  rotation.substitute = ClosestSubstitute(facts.self, ready.healthy);
  rotation.ready_sample = roster::SampleByRegion(std::move(ready.healthy));

  // Nodes that are cordoned at the same moment must hear of each other before either leaves the balancer.
  const CordonFacts& cordon = facts.cordon;
  if (cordon.since_announced < Duration()) {
    return rotation;
  }
  const absl::Status possible = CheckCordon(facts.self.node_id, rotation.substitute, cordon.scope);
  rotation.cordon_in_effect = possible.ok() && cordon.scope != CordonScope::kNone;
  if (!possible.ok() || cordon.shown) {
    rotation.cordon_result = possible;
  } else if (cordon.since_announced >= kCordonShowsWithin) {
    rotation.cordon_result =
        FailedPrecondition("the data plane of " + std::string(facts.self.node_id) + " ignores the cordon: it hangs");
  }
  return rotation;
}

}  // namespace

Decision Decide(const Facts& facts) {
  Decision decision;

  // The data plane explains itself, because it must do that without a control plane too.
  const DataPlaneFacts& data_plane = facts.data_plane;
  if (data_plane.running) {
    decision.responsive = data_plane.tick_age < readiness::kFrozenAfter;
    decision.ready = data_plane.ready && decision.responsive;
    decision.why = data_plane.reason;
  }
  decision.region = ReachedProviders(data_plane);
  decision.region.ready = decision.ready && !data_plane.draining;

  // A leaf takes no part in the election or in the offers, so it goes by what its hubs report.
  const HubReport hubs = ReadHubs(facts.peers);
  const bool follows_hubs = facts.self.leaf && !facts.stand_in.serves;
  decision.stand_in = ChanceToStandIn(facts, hubs);
  decision.serving_stand_in = follows_hubs ? hubs.stand_in : AddressOf(facts, facts.stand_in.chosen);
  decision.may_lead = PossibleLeaders(facts);

  // A data plane forwards only while its gate is closed. If that happens because this process has died, nothing can
  // tell it the next stand-in, so a node that serves names its successor in advance.
  if (facts.self.exclusive) {
    const bool gate_is_open = facts.stand_in.serves || facts.election.holds_lease;
    decision.forward_to = gate_is_open ? LikelySuccessor(facts) : decision.serving_stand_in;
  }

  if (!facts.roster.has_value()) {
    return decision;
  }
  if (!facts.self.exclusive) {
    decision.forward_to = NearestNode(facts, *facts.roster);
  }
  decision.permission = PermitStandIn(facts, *facts.roster);
  if (facts.leaves.has_value()) {
    decision.rotation = DecideRotation(facts, *facts.roster, *facts.leaves);
  }
  return decision;
}

absl::Status CheckCordon(std::string_view node_id, Substitute substitute, CordonScope scope) {
  if (substitute == Substitute::kNone) {
    return FailedPrecondition(std::string(node_id) +
                              " cannot be cordoned: no other node is ready, healthy and uncordoned");
  }
  if (substitute == Substitute::kOtherRegion && scope == CordonScope::kRegion) {
    return FailedPrecondition(std::string(node_id) +
                              " cannot be cordoned: no other node of its region can take its traffic; if its load "
                              "balancer spans regions, pass --any-region (any_region)");
  }
  return absl::OkStatus();
}

readiness::Diversion DiversionOf(regions::Verdict verdict) {
  switch (verdict) {
    case regions::Verdict::kPassive:
      return readiness::Diversion::kPassiveRegion;
    case regions::Verdict::kNoProvider:
      return readiness::Diversion::kNoProvider;
    case regions::Verdict::kTakesTraffic:
      break;
  }
  return readiness::Diversion::kNone;
}

}  // namespace aurora::cluster::traffic
