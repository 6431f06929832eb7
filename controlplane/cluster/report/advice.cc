#include "controlplane/cluster/report/advice.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "controlplane/cluster/members/self.h"
#include "controlplane/cluster/roster/ready_nodes.h"
#include "controlplane/cluster/stand_in/diagnosis.h"

namespace aurora::cluster {
namespace {

using election::Slot;
using faults::Code;

// A new node meets its leader long before this, also during a failover.
constexpr Duration kVotersAreUnknownAfter = Duration::Seconds(30);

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
    warnings.push_back(absl::StrCat("losing ", kind, " ", place, " would stop the cluster: most of its ",
                                    config.VoterCount(), " voters are in it (", there,
                                    "); run nodes or witnesses in three ", kind, "s"));
  }
  return warnings;
}

// A failover that takes its usual time is no fault.
bool LacksLeader(const AdviceFacts& facts) {
  return facts.view.leader.empty() && facts.view.leaderless > facts.promise * 2;
}

std::vector<standin::Voter> VoterFacts(const AdviceFacts& facts) {
  const roster::ClusterView& members = facts.members;
  std::vector<standin::Voter> voters;
  for (const Slot& slot : facts.view.config.slots) {
    if (slot.uid.empty()) {
      continue;
    }
    standin::Voter& voter = voters.emplace_back(standin::Voter{.node_id = slot.node_id});
    auto member = std::ranges::find(members.nodes, slot.uid, &roster::NodeView::uid);
    if (member == members.nodes.end()) {
      member = std::ranges::find(members.nodes, slot.node_id, &roster::NodeView::node_id);
    }

    if (member == members.nodes.end() || member->guest) {
      voter.presence = standin::Presence::kRemoved;
    } else if (member->uid != slot.uid && !member->uid.empty()) {
      voter.presence = standin::Presence::kLostDisk;
    } else if (member->status == roster::Status::kFailed || member->status == roster::Status::kLeft) {
      voter.presence = standin::Presence::kDown;
      voter.region = member->region;
    } else if (!facts.reached.contains(slot.uid)) {
      voter.presence = standin::Presence::kDisconnected;
    } else {
      voter.can_serve = member->data_plane == "up" && !member->unready && !member->drained;
    }
  }
  return voters;
}

// No other reason mentions a node that has left or was removed, and its vote moves only within its region.
std::string FormerVoterAdvice(const AdviceFacts& facts, const Slot& slot) {
  const auto member = std::ranges::find(facts.members.nodes, slot.node_id, &roster::NodeView::node_id);
  if (member != facts.members.nodes.end() && member->status != roster::Status::kLeft) {
    return "";
  }
  return "; it is no longer a member, so start a node with the id " + slot.node_id + ", or a new one in its region";
}

void AddMissingVoters(const AdviceFacts& facts, faults::Faults& reasons) {
  const election::Config& config = facts.view.config;
  const size_t voters = config.VoterCount();
  const size_t reached = facts.reached.size();
  if (voters > 0 && reached < config.Quorum()) {
    reasons.push_back({Code::kNoLeader, "this node reaches " + std::to_string(reached) + " of " +
                                            std::to_string(voters) + " voters (config " + ConfigText(config.id) +
                                            ") and " + std::to_string(config.Quorum()) + " are needed for a leader"});
    return;
  }
  if (LacksLeader(facts)) {
    return;
  }

  for (const Slot& slot : config.slots) {
    if (!slot.uid.empty() && !facts.reached.contains(slot.uid)) {
      const size_t spare = reached - config.Quorum();
      reasons.push_back({Code::kVoterMissing,
                         "voter " + slot.node_id + " is not connected: " +
                             (spare == 0 ? "one more failure loses quorum"
                                         : std::to_string(spare) + " more can fail without losing quorum") +
                             FormerVoterAdvice(facts, slot),
                         slot.node_id});
    }
  }
}

// Without an operator, the number of voters would stay even.
void AddVacantVotes(const AdviceFacts& facts, faults::Faults& reasons) {
  const election::Config& config = facts.view.config;
  if (config.VoterCount() % 2 != 0) {
    return;
  }

  for (const Slot& slot : config.slots) {
    if (const std::string advice = FormerVoterAdvice(facts, slot); slot.uid.empty() && !advice.empty()) {
      reasons.push_back({Code::kVoterMissing, "the vote of " + slot.node_id + " is vacant" + advice, slot.node_id});
    }
  }
}

// The voters may all have lost their disks before this node heard of them. Only a node with policy can replace them.
void AddUnknownVoters(const AdviceFacts& facts, faults::Faults& reasons) {
  const auto has_policy = [](const roster::NodeView& node) { return node.self && roster::IsReady(node); };
  if (facts.view.config.slots.empty() && facts.view.leaderless >= kVotersAreUnknownAfter &&
      std::ranges::any_of(facts.members.nodes, has_policy)) {
    reasons.push_back(
        {Code::kNoLeader,
         "if no member knows any voters, and no older one will return, run `aurora-ctl voters unsafe-recover` here"});
  }
}

void AddDiskProblems(const AdviceFacts& facts, faults::Faults& reasons) {
  if (const std::string& problem = facts.disk_problem; !problem.empty()) {
    reasons.push_back(
        {Code::kElectionDisk, problem + ": this node does not vote or campaign; repair its disk", facts.node_id});
  }
  for (const election::Uid& uid : facts.view.config.Voters()) {
    if (const auto voter = facts.reached.find(uid);
        voter != facts.reached.end() && !voter->second.disk_problem.empty()) {
      reasons.push_back({Code::kElectionDisk,
                         "voter " + voter->second.node_id + ": " +
                             voter->second.disk_problem.substr(0, roster::kTextMax) + "; repair its disk",
                         voter->second.node_id});
    }
  }
}

// Returns what keeps nodes from standing in, and how to allow it.
std::string StandInAdvice(const AdviceFacts& facts) {
  if (!facts.allows_stand_in) {
    return "to serve without a majority, set CLUSTER_WITHOUT_QUORUM=serve on every node (both sides of a partition can "
           "then call providers)";
  }
  const std::string& member = facts.stand_in.forbidden_by;
  if (member.empty()) {
    return "CLUSTER_WITHOUT_QUORUM=serve has no effect until all members are known to have it; see `status` on the "
           "other hubs";
  }
  return "CLUSTER_WITHOUT_QUORUM=serve has no effect, because " + member +
         " lacks it: set it there, or run `aurora-ctl nodes remove " + member + "` if that node is gone";
}

}  // namespace

std::string ConfigText(const election::ConfigId& id) {
  return std::to_string(id.term) + "." + std::to_string(id.version);
}

faults::Faults FailoverReasons(const AdviceFacts& facts) {
  faults::Faults reasons;
  if (const std::string& stand_in = facts.stand_in.serving.node_id; !stand_in.empty()) {
    reasons.push_back(
        {Code::kStandIn, stand_in + " serves as a stand-in, because this node knows no leader", stand_in});
  }
  if (!facts.exclusive || !facts.view.begun || facts.leaf) {
    return reasons;
  }
  const size_t voters = facts.view.config.VoterCount();
  const size_t reached = facts.reached.size();
  // The election knows only that a leader is missing, but not why, and it does not know that a stand-in would serve.
  const bool warning_applies = voters == 0 || (!facts.view.leader.empty() && (voters > 1 || !facts.stand_in.allowed));
  if (!facts.view.warning.empty() && warning_applies) {
    reasons.push_back({Code::kNoFailover, facts.view.warning});
  }
  if (LacksLeader(facts)) {
    faults::Append(Code::kNoLeader, standin::ExplainMissingLeader(VoterFacts(facts)), reasons);
  }
  AddMissingVoters(facts, reasons);
  AddVacantVotes(facts, reasons);
  AddUnknownVoters(facts, reasons);
  AddDiskProblems(facts, reasons);
  if (LacksLeader(facts) && !facts.stand_in.allowed) {
    const bool needs_removal = reached < voters && !facts.allows_stand_in;
    reasons.push_back(
        {Code::kNoLeader,
         StandInAdvice(facts) + (needs_removal ? "; a node that is gone needs `aurora-ctl nodes remove`" : "")});
  }
  if (facts.view.drained) {
    reasons.push_back({Code::kNodeDrained,
                       "this node is drained: it cannot become the leader until `nodes undrain " + facts.node_id + "`",
                       facts.node_id});
  }
  return reasons;
}

std::optional<faults::Fault> ServiceStop(const AdviceFacts& facts, const roster::ClusterView& members) {
  const std::string state = ClusterState(facts, "");
  if (state == "partitioned") {
    return faults::Fault{Code::kNobodyServed,
                         "nobody is served: this node reaches no majority of the voters, so its requests get 503; if "
                         "the others still run, they may serve"};
  }
  if (state == "no_leader") {
    return faults::Fault{Code::kNobodyServed, "nobody is served: there is no leader, so all requests get 503"};
  }

  // A data plane serves without its control plane, so a member that does not respond may still serve.
  const auto may_serve = [](const roster::NodeView& node) {
    const bool is_server = !node.guest && node.role != "witness" && node.status != roster::Status::kLeft;
    return is_server && !roster::DataPlaneFault(node).has_value();
  };
  if (std::ranges::any_of(members.nodes, &roster::NodeView::had_data_plane) &&
      std::ranges::none_of(members.nodes, may_serve) && !facts.leaf) {
    return faults::Fault{Code::kNobodyServed, "nobody is served: no node has a working data plane"};
  }
  return std::nullopt;
}

std::vector<std::string> QuorumRisks(const AdviceFacts& facts) {
  if (!facts.exclusive || facts.stand_in.allowed || facts.leaf) {
    return {};
  }
  const roster::ClusterView& members = facts.members;
  std::map<election::Uid, std::string> zone_of;
  std::map<election::Uid, std::string> region_of;
  bool spans_regions = false;
  for (const roster::NodeView& node : members.nodes) {
    zone_of[node.uid] = roster::ZoneIn(node.region, node.zone);
    region_of[node.uid] = node.region;
    spans_regions |= !node.region.empty() && node.region != facts.region;
  }

  std::vector<std::string> risks;
  if (const std::vector<election::Uid> voters = facts.view.config.Voters(); voters.size() >= 3) {
    risks = FatalPlaces(facts.view.config, "zone", zone_of);
    if (risks.empty() && spans_regions) {
      risks = FatalPlaces(facts.view.config, "region", region_of);
    }
  } else if (voters.size() == 1 && members.node_count == 2) {
    risks.push_back("losing " + facts.view.config.Find(voters.front())->node_id +
                    " would stop the cluster: it has the only vote");
  }
  for (std::string& risk : risks) {
    risk += "; " + StandInAdvice(facts);
  }
  return risks;
}

std::vector<std::string> ZoneWarnings(const AdviceFacts& facts, const roster::ClusterView& members) {
  std::vector<std::string> warnings = QuorumRisks(facts);
  if (warnings.empty() && facts.view.begun && facts.allows_stand_in && !facts.stand_in.allowed) {
    warnings.push_back(StandInAdvice(facts));
  }

  if (const std::vector<const roster::NodeView*> serving = ServingInOneZone(members); !serving.empty()) {
    const std::string loss =
        "losing zone " + roster::ZoneIn(serving.front()->region, serving.front()->zone) + " would stop";
    if (std::ranges::none_of(warnings, [&loss](const std::string& warning) { return warning.starts_with(loss); })) {
      warnings.push_back(loss + " the cluster: all " + std::to_string(serving.size()) +
                         " serving nodes are in it; run one in another zone");
    }
  }
  return warnings;
}

// The states no_leader and partitioned take precedence over other problems. Both mean that nothing is served.
std::string ClusterState(const AdviceFacts& facts, const std::string& otherwise) {
  if (!facts.exclusive || !facts.view.begun || facts.leaf) {
    return otherwise;
  }
  if (LacksLeader(facts) && facts.stand_in.serving.node_id.empty()) {
    return facts.reached.size() < facts.view.config.Quorum() ? "partitioned" : "no_leader";
  }
  return otherwise;
}

}  // namespace aurora::cluster
