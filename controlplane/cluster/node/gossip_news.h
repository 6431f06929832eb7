// GossipWatch: passes what gossip reports on to the roster and to the role of this node, and watches the seeds.
// Thread: the control loop's. Errors: a peer that gossip rejects and a seed that drops the exchange are events.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "controlplane/cluster/node/causes.h"
#include "controlplane/cluster/node/context.h"
#include "controlplane/cluster/node/limits.h"
#include "controlplane/cluster/node/role.h"
#include "controlplane/cluster/node/roster_driver.h"
#include "shared/uv/resolver.h"

namespace aurora::cluster {

class GossipWatch {
 public:
  GossipWatch(NodeContext& node, HubRole& role, RosterDriver& roster_driver, LimitsLink& limits, Causes& causes)
      : node_(node), role_(role), roster_driver_(roster_driver), limits_(limits), causes_(causes) {}

  gossip::GossipCallbacks GossipHooks();
  void SyncMembers();
  void MeetInGossip(const std::string& node_id, const std::string& gossip_addr);
  void MeetStoredNodes();
  void LookAtSeed();
  // Call it each second.
  void SearchSeeds();
  const std::vector<std::string>& seed_troubles() const { return seed_troubles_; }
  const std::vector<std::string>& other_clusters() const { return causes_.warnings(); }

 private:
  void OnGossipEvents(std::span<const membership::Event> events);
  void OnGossipRefused(const gossip::PeerRefused& refused);
  void OnDroppingSeeds(const std::vector<std::string>& seeds);

  NodeContext& node_;
  HubRole& role_;
  RosterDriver& roster_driver_;
  LimitsLink& limits_;
  Causes& causes_;
  uv::Resolver resolver_{*node_.deps.loop};
  uint64_t seed_question_ = 0;
  const Instant started_ = uv::Loop::Now();
  Instant next_search_;
  std::set<std::string> seen_in_gossip_;
  std::vector<std::string> seed_troubles_;  // a sentence for each seed that drops the exchange
};

}  // namespace aurora::cluster
