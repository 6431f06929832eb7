#include "controlplane/verdicts/actions.h"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "controlplane/verdicts/members.h"
#include "controlplane/verdicts/verdict.h"
#include "shared/base/status.h"

namespace aurora::verdicts {
namespace {

constexpr size_t kVotersMin = 3;
constexpr const char* kNoLeaderNow = "There is no leader.";
constexpr const char* kDoesNotRespond = "It does not respond.";
constexpr const char* kCordonInstead = "To move its traffic to other nodes, cordon it.";

template <class Owner>
v1::ClusterAction& AddAction(const char* name, const char* blocked, Owner& owner) {
  v1::ClusterAction& action = *owner.add_actions();
  action.set_name(name);
  action.set_blocked(blocked);
  return action;
}

bool CanServe(const v1::ClusterNode& node) {
  return node.role() != "witness" && SeverityOf(JudgeMember(node)) == Severity::kOk;
}

bool IsVoter(const v1::GetFailoverStatusResponse& failover, const std::string& node_id) {
  return std::ranges::any_of(failover.voters(),
                             [&](const v1::Voter& voter) { return voter.node_id() == node_id && !voter.leaving(); });
}

const char* WhyCannotLead(const v1::GetFailoverStatusResponse& failover, const v1::ClusterNode& node) {
  if (node.is_leader()) {
    return "It is the leader.";
  }
  if (!failover.voters().empty() && !IsVoter(failover, node.node_id())) {
    return "It is not a voter.";
  }
  if (node.drained()) {
    return "It is drained.";
  }
  return CanServe(node) ? "" : "It is not ready to serve.";
}

class MemberActions {
 public:
  MemberActions(const v1::GetFailoverStatusResponse& failover, const v1::ListNodesResponse& members)
      : failover_(failover) {
    for (const v1::ClusterNode& node : members.nodes()) {
      has_leader_ = has_leader_ || node.is_leader();
      successors_ += MayBeElected(node) && *WhyCannotLead(failover, node) == '\0' ? 1 : 0;
      if (CanServe(node) && !node.cordoned()) {
        ++substitutes_;
        ++substitutes_by_region_[node.region()];
      }
    }
  }

  void AddTo(v1::ClusterNode& node) const {
    if (node.status() == "failed" || node.status() == "left") {
      AddAction("remove", "", node);
      return;
    }
    if (MayBeElected(node)) {
      AddAction("make_leader", has_leader_ ? WhyCannotLead(failover_, node) : kNoLeaderNow, node);
      AddDrain(node);
    }
    if (!IsExclusive() && node.role() != "witness" && node.role() != "guest") {
      AddCordon(node);
    }
  }

  int successors() const { return successors_; }

 private:
  bool IsExclusive() const { return failover_.failover_mode() == "active_passive"; }

  bool MayBeElected(const v1::ClusterNode& node) const {
    const bool is_hub = node.role() != "leaf" && node.role() != "witness" && node.role() != "guest";
    return is_hub && failover_.failover_mode() != "single_node";
  }

  // Where every node serves, a drain moves no traffic, so it is not offered. One that the API has made can be ended.
  void AddDrain(v1::ClusterNode& node) const {
    const char* blocked = node.status() == "alive" ? "" : kDoesNotRespond;
    if (node.drained()) {
      AddAction("undrain", blocked, node);
    } else if (IsExclusive()) {
      AddAction("drain", node.is_leader() && successors_ == 0 ? "No other voter is ready to serve." : blocked, node);
    }
  }

  void AddCordon(v1::ClusterNode& node) const {
    if (node.cordoned()) {
      AddAction("uncordon", node.status() == "alive" ? "" : kDoesNotRespond, node);
    } else if (!CanServe(node)) {
      AddAction("cordon", "It takes no traffic.", node);
    } else if (substitutes_ == 1) {
      AddAction("cordon", "No other node is ready and uncordoned.", node);
    } else if (substitutes_ > substitutes_by_region_.at(node.region())) {
      AddAction("cordon", "", node).add_choices("any_region");
    } else {
      AddAction("cordon", "", node);
    }
  }

  const v1::GetFailoverStatusResponse& failover_;
  bool has_leader_ = false;
  int successors_ = 0;   // the nodes that could take over from the leader
  int substitutes_ = 0;  // the nodes that serve and are not cordoned
  std::map<std::string, int> substitutes_by_region_;
};

void AddVoterActions(const v1::ListNodesResponse& members, v1::GetFailoverStatusResponse& failover) {
  std::vector<std::string> hubs;
  std::vector<std::string> candidates;
  for (const v1::ClusterNode& node : members.nodes()) {
    if (node.status() == "alive" && node.role() != "guest" && node.role() != "leaf") {
      hubs.push_back(node.node_id());
      if (!IsVoter(failover, node.node_id())) {
        candidates.push_back(node.node_id());
      }
    }
  }
  if (failover.leader_id().empty()) {
    AddAction("add_voters", kNoLeaderNow, failover);
    AddAction("remove_voters", kNoLeaderNow, failover);
    AddAction("recover", "", failover).mutable_choices()->Add(hubs.begin(), hubs.end());
    return;
  }

  // The newest voters come first, because they are the likeliest to go.
  std::vector<std::string> followers;
  for (const v1::Voter& voter : failover.voters()) {
    if (!voter.leaving() && !voter.leader()) {
      followers.insert(followers.begin(), voter.node_id());
    }
  }
  const char* const too_few_nodes = candidates.size() < 2 ? "This needs two nodes that are not voters yet." : "";
  AddAction("add_voters", too_few_nodes, failover).mutable_choices()->Add(candidates.begin(), candidates.end());
  const char* const too_few_voters =
      followers.size() < kVotersMin ? "A cluster of three or more nodes has at least three voters." : "";
  AddAction("remove_voters", too_few_voters, failover).mutable_choices()->Add(followers.begin(), followers.end());
}

void AddRegionAction(const v1::ListNodesResponse& members, v1::GetFailoverStatusResponse& failover) {
  std::set<std::string> regions;
  for (const v1::ClusterNode& node : members.nodes()) {
    if (CanServe(node) && !node.region().empty()) {
      regions.insert(node.region());
    }
  }
  AddAction("switch_region", regions.empty() ? "No region is ready to serve." : "", failover)
      .mutable_choices()
      ->Add(regions.begin(), regions.end());
}

}  // namespace

void JudgeMembers(const v1::GetFailoverStatusResponse& failover, v1::ListNodesResponse& members) {
  const MemberActions actions(failover, members);
  for (v1::ClusterNode& node : *members.mutable_nodes()) {
    *node.mutable_verdict() = JudgeMember(node);
    actions.AddTo(node);
  }
}

void AddClusterActions(const v1::ListNodesResponse& members, const std::string& primary_region,
                       v1::GetFailoverStatusResponse& failover) {
  if (failover.failover_mode() == "single_node") {
    return;
  }

  const char* blocked = MemberActions(failover, members).successors() == 0 ? "No other voter is ready to serve." : "";
  AddAction("switch_over", failover.leader_id().empty() ? kNoLeaderNow : blocked, failover);
  AddVoterActions(members, failover);
  if (failover.failover_mode() == "active_active" && !primary_region.empty()) {
    AddRegionAction(members, failover);
  }
}

absl::Status CheckUndrain(const DrainFacts& node) {
  if (node.cordoned && !node.drained) {
    return FailedPrecondition(node.node_id + " is cordoned, not drained: uncordon it to give it traffic again");
  }
  return absl::OkStatus();
}

v1::Verdict DrainResult(const DrainFacts& node) {
  const std::string advice = node.exclusive || node.cordoned ? "" : kCordonInstead;
  if (!node.can_lead) {
    return Unchanged(node.node_id + " never leads, so a drain has no effect.", advice);
  }
  if (node.drained) {
    return Unchanged(node.node_id + " was drained already.", advice);
  }
  if (!advice.empty()) {
    return MakeVerdict("changed", Severity::kWarning, "Done in part",
                       node.node_id + " will not lead, but it keeps taking traffic.", advice);
  }
  return Changed(node.node_id + " is drained and will not lead.");
}

v1::Verdict UndrainResult(const DrainFacts& node) {
  if (!node.drained || !node.can_lead) {
    return Unchanged(node.node_id + (node.can_lead ? " was not drained." : " never leads."));
  }
  if (node.cordoned) {
    return MakeVerdict("changed", Severity::kWarning, "Done in part",
                       node.node_id + " may lead again, but it stays cordoned.", "To give it traffic, uncordon it.");
  }
  return Changed(node.node_id + " may lead again.");
}

v1::Verdict Changed(const std::string& reason) {
  return MakeVerdict("changed", Severity::kOk, "Done", reason);
}

v1::Verdict Unchanged(const std::string& reason, const std::string& advice) {
  return MakeVerdict("unchanged", advice.empty() ? Severity::kInfo : Severity::kWarning, "Nothing has changed", reason,
                     advice);
}

}  // namespace aurora::verdicts
