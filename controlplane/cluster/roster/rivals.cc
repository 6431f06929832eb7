#include "controlplane/cluster/roster/rivals.h"

#include <algorithm>
#include <utility>

namespace aurora::roster {
namespace {

// Returns true if this cluster has a place for the node id, which no connected node fills.
bool MissesMember(const OwnCluster& own, const std::string& node_id) {
  const auto member = own.members.find(node_id);
  return member != own.members.end() && !member->second.connected;
}

void AppendName(std::string& names, const std::string& name) {
  names += (names.empty() ? "" : ", ") + name;
}

std::string RepairOf(const std::string& which) {
  return "stop all nodes of " + which +
         ", wipe their state directories, and start them again; before that, keep copies of them, and save any policy "
         "that you need with `aurora-ctl export`";
}

}  // namespace

Rivals::Entry& Rivals::Note(Instant now, const ForeignNode& node) {
  const std::string node_id = node.node_id.substr(0, kTextMax);
  if (nodes_.size() >= kTrackedMax && !nodes_.contains(node_id)) {
    const auto worth = [](const auto& entry) { return std::pair(entry.second.claims, entry.second.seen); };
    nodes_.erase(std::ranges::min_element(nodes_, {}, worth));
  }

  // A claim holds only for the cluster in whose name it was made.
  Entry& entry = nodes_[node_id];
  if (!node.cluster_id.empty() && node.cluster_id != entry.node.cluster_id) {
    entry = Entry();
  }
  for (const auto field :
       {&ForeignNode::node_id, &ForeignNode::cluster_id, &ForeignNode::gossip_addr, &ForeignNode::sync_addr}) {
    if (!(node.*field).empty()) {
      entry.node.*field = (node.*field).substr(0, kTextMax);
    }
  }
  entry.seen = now;
  return entry;
}

void Rivals::OnSeen(Instant now, const ForeignNode& node) {
  Note(now, node);
}

void Rivals::OnClaim(Instant now, const ForeignNode& node, Claim claim) {
  Entry& entry = Note(now, node);
  if (!std::exchange(entry.claims, true)) {
    entry.first_claim = now;
  }
  entry.claim = claim;
  entry.last_claim = now;
}

void Rivals::OnLeafAlive(const std::string& node_id, const std::string& gossip_addr) {
  if (const auto found = nodes_.find(node_id); found != nodes_.end() && found->second.node.gossip_addr == gossip_addr) {
    nodes_.erase(found);
  }
}

void Rivals::Tick(Instant now) {
  std::erase_if(nodes_, [now](const auto& entry) { return now - entry.second.seen > kRivalMemory; });
  for (auto& [node_id, entry] : nodes_) {
    entry.claims = entry.claims && now - entry.last_claim <= kRivalMemory;
  }
}

bool Rivals::HasLostMembers(const OwnCluster& own) const {
  return std::ranges::any_of(nodes_, [&own](const auto& entry) { return MissesMember(own, entry.first); });
}

// A hub that cannot be reached may hold a write, unless it is known to be in another cluster by now.
bool Rivals::AllAgree(const OwnCluster& own, const std::string& cluster_id) const {
  return std::ranges::all_of(own.members, [&](const auto& entry) {
    const OwnMember& member = entry.second;
    const bool agrees = member.connected ? member.agrees_to == cluster_id : nodes_.contains(entry.first);
    return agrees || !member.must_agree;
  });
}

YieldDecision Rivals::Decide(Instant now, const OwnCluster& own) const {
  if (!own.unused || own.cluster_id.empty()) {
    return {};
  }

  // Every member chooses the same cluster: a used one first, then the lowest id.
  const auto order = [](const Entry& entry) { return std::pair(entry.claim.unused, entry.node.cluster_id); };
  const Entry* best = nullptr;
  for (const auto& [node_id, entry] : nodes_) {
    const bool counts = entry.claims && entry.claim.proven && now - entry.first_claim >= kClaimSettles;
    if (counts && (best == nullptr || order(entry) < order(*best))) {
      best = &entry;
    }
  }
  if (best == nullptr) {
    return {};
  }

  // This cluster claims its lost members, so an unused rival may be making the same decision.
  const bool rival_may_yield = best->claim.unused && HasLostMembers(own);
  if (rival_may_yield && own.cluster_id < best->node.cluster_id) {
    return {};
  }
  return {AllAgree(own, best->node.cluster_id) ? YieldDecision::Step::kYield : YieldDecision::Step::kAgree, best->node};
}

std::vector<DialTarget> Rivals::NodesToClaim(const OwnCluster& own) const {
  std::vector<DialTarget> targets;
  for (const auto& [node_id, entry] : nodes_) {
    if (MissesMember(own, node_id) && !entry.node.sync_addr.empty()) {
      targets.push_back({node_id, "", entry.node.sync_addr});
    }
  }
  return targets;
}

Diagnosis Rivals::Diagnose(const OwnCluster& own) const {
  Diagnosis diagnosis;
  std::string lost;
  std::string claimants;
  bool proven = false;
  for (const auto& [node_id, entry] : nodes_) {
    if (MissesMember(own, node_id)) {
      AppendName(lost, node_id);
      diagnosis.explained.push_back(node_id);
    }
    if (entry.claims) {
      AppendName(claimants, node_id);
      proven = proven || entry.claim.proven;
    }
  }

  // Who remembers whom does not show which of two clusters has the policy that matters.
  const char* const expendable = own.unused ? "this unused cluster" : "the cluster that lacks your API keys";
  if (!lost.empty()) {
    diagnosis.reasons.push_back(
        {faults::Code::kTwoClusters,
         "there are two clusters: another cluster runs on " + lost +
             ", which this one remembers. Clusters never merge, and only an unused one yields. If "
             "this lasts for a minute, " +
             RepairOf(expendable)});
  } else if (!claimants.empty()) {
    std::string outlook = "This one is unused, and yields if all its hubs are up and remembered. If this lasts, ";
    if (!own.unused) {
      outlook = "Clusters never merge, and this one may have been used, so it does not yield. To rejoin, ";
    } else if (!proven) {
      outlook = "Clusters never merge, and this one does not yield without a shared secret. To rejoin, ";
    }
    diagnosis.reasons.push_back({faults::Code::kTwoClusters, "there are two clusters: another cluster runs on " +
                                                                 claimants + ", and remembers this node as a member. " +
                                                                 outlook + RepairOf(expendable)});
  }
  return diagnosis;
}

std::vector<std::string> Rivals::Warnings(const OwnCluster& own) const {
  std::string names;
  for (const auto& [node_id, entry] : nodes_) {
    if (entry.claims || MissesMember(own, node_id)) {
      return {};
    }
    AppendName(names, node_id);
  }

  if (names.empty()) {
    return {};
  }
  return {"another cluster runs on " + names + ", and clusters never merge: correct cluster.seed_nodes, or " +
          RepairOf("one of the two")};
}

}  // namespace aurora::roster
