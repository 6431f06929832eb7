#include "controlplane/cluster/roster/sightings.h"

namespace aurora::roster {
namespace {

std::string StrangerReason(const std::string& node_id, bool invites) {
  const char* const repair =
      invites ? "run `aurora-ctl cluster invite` here, and start it again with the printed AURORA_INVITATION added to "
                "its usual command, which moves its state aside"
              : "stop it, give it the keys and seeds of this cluster, and start it with an empty state directory";
  return "there are two clusters: " + node_id +
         " has returned in another cluster, as after the loss of its disk, and has neither the API keys nor the "
         "budgets of this one. To bring it back, " +
         repair + ". If it belongs to the other cluster and gets none of this one's requests, run `aurora-ctl nodes " +
         "remove " + node_id + "`";
}

std::string UnreachableReason(const std::string& node_id, const std::string& address) {
  return node_id + " runs at " + address +
         " and is heard, but cannot be reached, so it may accept revoked keys: let the members reach its gossip port "
         "(TCP and UDP) and its sync port, or stop it. If they are open, `aurora-ctl status` there shows the cause";
}

}  // namespace

void Sightings::OnHeard(Instant now, const std::string& node_id, const std::string& address) {
  if (heard_.size() < kTrackedMax || heard_.contains(node_id)) {
    Heard& heard = heard_.try_emplace(node_id, Heard{address, now, now}).first->second;
    heard.address = address;
    heard.last = now;
  }
}

void Sightings::OnStranger(Instant now, const std::string& node_id) {
  if (strangers_.size() < kTrackedMax || strangers_.contains(node_id)) {
    strangers_[node_id] = now;
  }
}

void Sightings::Review(Instant now, const ClusterView& view) {
  std::erase_if(heard_, [now](const auto& entry) { return now - entry.second.last > kSightingMemory; });
  std::erase_if(strangers_, [now](const auto& entry) { return now - entry.second > kSightingMemory; });

  // The status of a suspect node has a more precise reason.
  for (const NodeView& node : view.nodes) {
    if (node.status == Status::kAlive) {
      strangers_.erase(node.node_id);
    }
    if (node.status == Status::kAlive || node.status == Status::kSuspect) {
      heard_.erase(node.node_id);
    }
  }
}

void Sightings::AddStrangersTo(Diagnosis& diagnosis) const {
  for (const auto& [node_id, seen] : strangers_) {
    diagnosis.ExplainOnce(node_id, faults::Code::kTwoClusters, StrangerReason(node_id, invites_));
  }
}

void Sightings::AddUnreachableTo(Diagnosis& diagnosis) const {
  for (const auto& [node_id, heard] : heard_) {
    if (heard.last - heard.first >= kHeardGrace) {
      diagnosis.ExplainOnce(node_id, faults::Code::kNodeUnreachable, UnreachableReason(node_id, heard.address));
    }
  }
}

}  // namespace aurora::roster
