#include "controlplane/cluster/members/role.h"

#include <algorithm>
#include <utility>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/hubs/plan.h"
#include "controlplane/cluster/members/peers.h"
#include "controlplane/cluster/node_db/election_thread.h"
#include "controlplane/cluster/roster/versions.h"
#include "controlplane/gossip/wire/address.h"

namespace aurora::cluster {
namespace {

// How long a hub that books nothing more stays one, so that its last frames about limits arrive.
constexpr Duration kStepDown = Duration::Seconds(1);
// Gossip reports within this time which other nodes were stopped together with this one.
constexpr Duration kStopsAreKnown = Duration::Seconds(2);
// The bucket is read every second, which may take a while.
constexpr Duration kLapseCountsFor = Duration::Seconds(5);

// Returns 0 for a node that announces none.
fields::Version ReleaseOf(const membership::NodeMeta& meta) {
  return meta.placement.has_value() ? meta.placement->policy_version : 0;
}

hubs::Node NodeOf(const membership::NodeMeta& meta, const std::string& node_id, std::string sync_addr) {
  const membership::Placement placement = meta.placement.value_or(membership::Placement{.fixed = true});
  return {.uid = meta.uid,
          .node_id = node_id,
          .sync_addr = std::move(sync_addr),
          .region = placement.region,
          .zone = placement.zone,
          .started_ms = placement.started_ms,
          .leaf = placement.leaf,
          .member = !meta.cluster_id.empty(),
          .fixed = placement.fixed,
          .witness = placement.witness,
          .stopping = placement.stopping,
          .serves_stale = placement.serves_stale};
}

std::string RolePath(const Self& self) {
  return self.config.storage.state_dir + "/role.pb";
}

// Returns the part of the placement that does not depend on other nodes.
membership::Placement FixedPlacement(const Self& self, bool leaf) {
  membership::Placement placement;
  placement.leaf = leaf;
  placement.witness = self.IsWitness();
  placement.fixed = placement.witness || self.settings.hub != config::HubChoice::kAuto;
  placement.policy_version = fields::NewestVersion();
  placement.serves_stale = self.leaf_serves_stale;
  placement.region = static_cast<uint32_t>(hubs::Hash(self.settings.region));
  placement.zone = static_cast<uint32_t>(hubs::Hash(self.settings.zone));
  placement.started_ms = self.started_ms;
  return placement;
}

}  // namespace

StoredRole LoadRole(const Self& self) {
  return self.first_cluster_id.empty() ? StoredRole() : ReadRole(RolePath(self), {uv::Loop::Now(), WallMs()});
}

// A former leaf starts as one also under `always`: it knows no hubs, and would take itself for the only one.
bool StartsAsLeaf(const Self& self, const StoredRole& stored) {
  return self.settings.hub == config::HubChoice::kNever || stored.leaf;
}

membership::NodeMeta FirstGossipMeta(const Self& self, bool leaf, uint16_t sync_port) {
  membership::NodeMeta meta;
  meta.uid = self.uid;
  meta.cluster_id = self.first_cluster_id;
  meta.sync_port = sync_port;
  meta.placement = FixedPlacement(self, leaf);
  return meta;
}

HubRole::HubRole(Deps deps, StoredRole stored)
    : deps_(std::move(deps)),
      leaf_(StartsAsLeaf(deps_.self, stored)),
      stored_role_(std::move(stored)),
      meta_(membership::EncodeMeta(FirstGossipMeta(deps_.self, leaf_, deps_.sync_port))) {
  if (!leaf_) {
    for (const hubs::Leaf& leaf : stored_role_.leaves) {
      directory_.OnSeen(uv::Loop::Now(), leaf);
    }
    for (const hubs::LostNode& lost : stored_role_.lost) {
      directory_.OnLost(uv::Loop::Now(), lost);
    }
  }
  recent_.Load(uv::Loop::Now(), stored_role_.recent);

  deps_.sync.SetLeaf(LeafTimeout(), OutlastsHubs());
  TellHasLeaves();
}

void HubRole::StoreRole() {
  // This runs every second, and a leaf has a record of each node but no directory.
  if (leaf_ && stored_role_.leaf && recent_.Equals(stored_role_.recent)) {
    return;
  }

  StoredRole role{.leaf = leaf_};
  if (leaf_) {
    role.recent = recent_.All();
  }
  for (const auto& [node_id, entry] : directory_.entries()) {
    const hubs::Leaf& leaf = entry.leaf;
    if (entry.IsMember()) {
      role.leaves.push_back({.uid = leaf.uid,
                             .node_id = node_id,
                             .gossip_addr = leaf.gossip_addr,
                             .timeout = leaf.timeout,
                             .serves_stale = leaf.serves_stale});
    } else if (entry.IsLost()) {
      role.lost.push_back({leaf, entry.since});
    }
  }
  if (role != stored_role_) {
    stored_role_ = role;
    deps_.election.Submit([path = RolePath(deps_.self), role = std::move(role), clocks = ClocksNow()](auto&) {
      return WriteRole(path, role, clocks);
    });
  }
}

membership::Placement HubRole::Placement() const {
  membership::Placement placement = FixedPlacement(deps_.self, leaf_);
  // Each change of the meta is gossiped, so a cluster in which no role can change is spared these.
  if (leaf_ || nodes_.size() > hubs::kHubsMax || !directory_.entries().empty()) {
    placement.stopping = stopping_;
    placement.fixed |= !leaf_ && deps_.failover.View().config.Votes(deps_.self.uid);
  }
  // A founder is one of the first voters, and may hear of the cluster by gossip before it has stored that it joined.
  if (!leaf_ && nodes_.size() > EnoughHubs() && deps_.roster.founding()) {
    placement.fixed = true;
  }
  return placement;
}

// Only active_active scales out. In the other modes a further node is a standby or a voter, and so must be a hub.
size_t HubRole::EnoughHubs() const {
  return deps_.self.settings.failover_mode == config::FailoverMode::kActiveActive
             ? std::max(hubs::kHubsPerRegion, static_cast<size_t>(std::max(0, deps_.self.settings.bootstrap_expect)))
             : hubs::kHubsMax;
}

void HubRole::PublishMeta() {
  if (std::string meta = membership::EncodeMeta(GossipMeta()); meta != meta_ && deps_.gossip.UpdateMeta(meta)) {
    meta_ = std::move(meta);
  }
}

void HubRole::ReadNodes(const gossip::MemberList& members) {
  nodes_.assign(1, hubs::Node());  // this node; ReviewRole fills it in
  too_old_hub_.clear();
  fields::MemberVersions older;
  for (const gossip::Member& member : members) {
    const std::optional<membership::NodeMeta> meta = membership::ParseMeta(member.meta);
    const bool live = member.state == gossipwire::NodeState::kAlive || member.state == gossipwire::NodeState::kSuspect;
    if (live && meta.has_value() && !member.self && !member.guest) {
      hubs::Node node = NodeOf(*meta, member.name, gossipwire::FormatAddress({member.address.ip, meta->sync_port}));

      // Its streams are rejected, so no node may step down for it or attach to it.
      if (roster::IsTooOld(ReleaseOf(*meta))) {
        if (node.member && !node.leaf && !node.witness) {
          too_old_hub_ = member.name;
        }
        continue;
      }

      nodes_.push_back(std::move(node));
      nodes_.back().gossip_addr = gossipwire::FormatAddress(member.address);
      nodes_.back().suspect = member.state == gossipwire::NodeState::kSuspect;
      if (nodes_.back().member && !nodes_.back().witness && ReleaseOf(*meta) < fields::NewestVersion()) {
        older[member.name] = ReleaseOf(*meta);
      }
    } else if (member.state == gossipwire::NodeState::kLeft && meta.has_value()) {
      recent_.OnLeft(member.name, meta->uid);
    }
  }
  const std::lock_guard lock(older_mutex_);
  older_members_ = std::move(older);
}

fields::MemberVersions HubRole::OlderMembers() const {
  const std::lock_guard lock(older_mutex_);
  return older_members_;
}

// True: the role has changed, and the roster has to be told the members of gossip again.
bool HubRole::ReviewRole() {
  nodes_.front() = NodeOf(GossipMeta(), deps_.self.node_id, "");
  if (leaving_ || stopping_) {
    return false;
  }
  nodes_.front().empty = deps_.self.first_cluster_id.empty() && deps_.sync.core() != nullptr &&
                         deps_.sync.core()->admission() == replication::Admission::kWaiting;
  const bool has_hub = leaf_ && !CaughtUpHubs().empty() && deps_.sync.core()->caught_up();
  const Instant now = uv::Loop::Now();
  const bool must_be_hub =
      deps_.self.settings.hub == config::HubChoice::kAlways || deps_.self.IsWitness() || promotion_requested_;
  recent_.Observe(now, nodes_, has_hub || !leaf_);
  deps_.sync.SetLeaf(LeafTimeout(), OutlastsHubs());
  const bool restores = ShouldRestore(now, has_hub);
  if (restores) {
    const std::string cause =
        HasClaimLapsed(now) ? "no hub responds or writes to the bucket" : "no hub was reachable for quota.keep_lost";
    deps_.events.Tell(/*warning=*/true, "hubs_restored",
                      cause + ": this leaf becomes one, with its own copy of the policy");
  }
  if (change_at_ == Instant::Never() &&
      (restores || (must_be_hub && has_hub) || role_.ShouldChange(now, nodes_.front(), nodes_, has_hub))) {
    change_at_ = !leaf_ && nodes_.front().member ? now + kStepDown : now;
    deps_.on_limits_changed();
  }
  const bool change = now >= change_at_;
  if (change) {
    change_at_ = Instant::Never();
    ChangeRole();
  }
  PublishMeta();
  return change;
}

// In active_passive a hub without a vote is of no use, and fail_closed forbids counting without the other hubs.
bool HubRole::ShouldRestore(Instant now, bool has_hub) {
  const replication::Replicator* const core = deps_.sync.core();
  // A leaf that has only just joined has the policy of its bucket.
  const bool has_policy =
      core != nullptr && (core->admission() != replication::Admission::kWaiting || HasClaimLapsed(now));
  const bool serves = leaf_ && OutlastsHubs() && has_policy && deps_.sync.Problem().empty() &&
                      !deps_.self.Exclusive() && deps_.self.config.quota.policy != config::QuotaPolicy::kFailClosed;
  return restore_.ShouldPromote(now, nodes_.front(), nodes_,
                                {.has_hub = has_hub || !leaf_ || !too_old_hub_.empty(),
                                 .serves = serves,
                                 .sees_most_leaves = recent_.SeesMostLeaves(),
                                 .ordered = deps_.self.settings.hub == config::HubChoice::kAlways,
                                 .claim_lapsed = HasClaimLapsed(now)});
}

bool HubRole::HasClaimLapsed(Instant now) const {
  return claim_lapsed_at_.has_value() && now - *claim_lapsed_at_ < kLapseCountsFor;
}

// Hubs search too, because the nodes that they have replaced may be the only seeds. The nodes that bootstrapped the
// cluster need not while all of them are alive.
bool HubRole::SearchesSeeds() const {
  if (leaf_) {
    return hubs::SearchesSeeds(nodes_.front(), nodes_);
  }
  const auto is_linked = [this](const roster::Founder& founder) {
    return founder.uid == deps_.self.uid || deps_.sync.links().up(founder.uid);
  };
  const std::vector<roster::Founder>& founders = deps_.roster.founders();
  return nodes_.front().member && (founders.empty() || !std::ranges::all_of(founders, is_linked));
}

// A stream belongs to one role, so all are closed and the peers get a new Hello.
void HubRole::ChangeRole() {
  changing_role_ = true;
  deps_.links.SetTargets({});
  for (const std::string& uid : LinkedUids(deps_.links)) {
    deps_.links.Close(uid, streams::ByeReason::kShutdown,
                      leaf_ ? "this node becomes a hub" : "this node becomes a leaf");
  }
  leaf_ = !leaf_;
  promotion_requested_ = false;
  directory_ = {};
  if (!leaf_) {
    deps_.sync.SetHasLeaves(true);  // until ReviewLeaves, so that a hub without policy does not count as caught up
    for (const hubs::LostNode& lost : recent_.Lost()) {
      directory_.OnLost(uv::Loop::Now(), lost);
    }
  }
  attached_.clear();
  hubs_.clear();
  deps_.roster.SetLeafTimeout(LeafTimeout());
  deps_.sync.SetLeaf(LeafTimeout(), OutlastsHubs());
  deps_.failover.Follow(leaf_ ? std::optional(deps_.failover.leader_address()) : std::nullopt);
  nodes_.front() = NodeOf(GossipMeta(), deps_.self.node_id, "");
  StoreRole();
  deps_.events.Tell(/*warning=*/false, leaf_ ? "became_leaf" : "became_hub",
                    leaf_ ? "this node is a leaf now: the cluster has enough hubs" : "this node is a hub now");
}

// On a leaf: its hubs that have caught up, the preferred one first.
std::vector<const streams::PeerState*> HubRole::CaughtUpHubs() const {
  std::vector<const streams::PeerState*> found;
  if (deps_.sync.core() != nullptr) {
    for (const replication::PeerStatus& status : deps_.sync.core()->Peers(uv::Loop::Now())) {
      const streams::PeerState* peer = deps_.links.Find(status.member.uid);
      if (status.caught_up && !status.leaf && peer != nullptr && peer->up) {
        found.push_back(peer);
      }
    }
  }
  const auto place = [this](const streams::PeerState* peer) {
    return std::find_if(hubs_.begin(), hubs_.end(), [&](const streams::Target& hub) { return hub.uid == peer->uid; });
  };
  std::stable_sort(found.begin(), found.end(), [&](const auto* a, const auto* b) { return place(a) < place(b); });
  return found;
}

bool HubRole::MayAttachTo(const std::string& uid) const {
  return std::ranges::any_of(nodes_, [&](const hubs::Node& node) { return node.uid == uid && !node.witness; });
}

void HubRole::ReviewUplinks() {
  if (!leaf_ || leaving_) {
    return;
  }
  std::set<std::string, std::less<>> working;
  for (const streams::PeerState* hub : CaughtUpHubs()) {
    if (hub->heartbeat != nullptr && hub->heartbeat->data_plane() == "up") {
      working.insert(hub->uid);
    }
  }
  std::vector<streams::Target> chosen;
  for (const hubs::Node* hub : uplinks_.Choose(uv::Loop::Now(), hubs::RankHubs(nodes_.front(), nodes_), working)) {
    chosen.push_back({hub->node_id, hub->uid, hub->sync_addr});
  }
  if (chosen.empty()) {
    return;  // the last hubs are still dialled: a hub that restarts may have no seed but itself
  }
  hubs_ = std::move(chosen);
  deps_.links.SetTargets(hubs_);
  const auto is_chosen = [this](const std::string& uid) {
    return std::any_of(hubs_.begin(), hubs_.end(), [&](const streams::Target& hub) { return hub.uid == uid; });
  };
  if (std::any_of(working.begin(), working.end(), is_chosen)) {
    for (const std::string& uid : LinkedUids(deps_.links)) {
      if (!uplinks_.InUse(uid)) {
        deps_.links.Close(uid, streams::ByeReason::kShutdown, "this leaf uses other hubs");
      }
    }
  }
}

void HubRole::FollowLeader() {
  if (!leaf_) {
    return;
  }
  std::optional<failover::LeaderAddress> best;
  for (const streams::PeerState* hub : deps_.links.Peers()) {
    if (hub->up && hub->heartbeat != nullptr && hub->heartbeat->has_leader()) {
      const v1::LeaderAddress& told = hub->heartbeat->leader();
      if (!best || std::pair(told.term(), !told.node_id().empty()) > std::pair(best->term, !best->node_id.empty())) {
        best = {told.term(), told.node_id(), told.peer_addr()};
      }
    }
  }
  deps_.failover.Follow(best.value_or(deps_.failover.leader_address()));
}

// Without a hub, leaves wait for quota.keep_lost before one of them becomes a hub, so the last hub stays until a leaf
// has taken over.
bool HubRole::AwaitsSuccessor() const {
  if (leaf_ || directory_.entries().empty()) {
    return false;
  }
  bool possible = false;
  for (const hubs::Node& node : std::span(nodes_).subspan(1)) {
    if (node.member && !node.stopping && !node.witness) {
      if (!node.leaf && deps_.sync.links().up(node.uid) && directory_.Find(node.node_id) == nullptr) {
        return false;
      }
      possible = possible || !node.leaf || !node.fixed;
    }
  }
  return possible;
}

// The stored list counts, because a hub that restarts waits for every leaf in it.
bool HubRole::AwaitsStoppingLeaves() {
  StoreRole();  // a leaf may have attached since the last tick
  if (leaf_ || stored_role_.leaves.empty()) {
    return false;
  }
  bool hub_stays = false;
  for (const hubs::Node& node : std::span(nodes_).subspan(1)) {
    if (node.leaf && node.stopping) {
      stopping_leaves_.insert(node.uid);
    }
    hub_stays |= node.member && !node.leaf && !node.stopping && !node.witness && deps_.sync.links().up(node.uid);
  }
  const auto is_stopping = [this](const hubs::Leaf& leaf) { return stopping_leaves_.contains(leaf.uid); };
  return uv::Loop::Now() - stopping_since_ < kStopsAreKnown ||
         (!hub_stays && std::ranges::any_of(stored_role_.leaves, is_stopping));
}

std::string HubRole::LeafProblem() const {
  if (!too_old_hub_.empty()) {
    return roster::WhyTooOld("the hub " + too_old_hub_);
  }
  std::string problem = "this leaf is not connected to a hub that has caught up";
  if (deps_.sync.core() == nullptr || deps_.sync.core()->admission() == replication::Admission::kWaiting) {
    return problem;
  }
  return problem +
         (OutlastsHubs() ? "; it serves with the policy that it has" : "; it returns 503 after cluster.leaf_timeout");
}

membership::NodeMeta HubRole::GossipMeta() const {
  membership::NodeMeta meta;
  meta.uid = deps_.self.uid;
  meta.cluster_id = deps_.roster.cluster_id();
  meta.sync_port = deps_.sync_port;
  meta.placement = Placement();
  return meta;
}

std::string HubRole::RoleNow() const {
  std::string role = roster::RoleOf(deps_.roster.self());
  if (role == "witness" || leaf_ || !deps_.self.Exclusive()) {
    return role;
  }
  return deps_.failover.View().active ? "active" : "standby";
}

bool HubRole::IsFixedLeaf(const std::string& node_id) const {
  return std::ranges::any_of(nodes_, [&](const hubs::Node& n) { return n.node_id == node_id && n.leaf && n.fixed; });
}

void HubRole::BeginStop() {
  stopping_ = true;
  stopping_since_ = uv::Loop::Now();
  PublishMeta();
}

}  // namespace aurora::cluster
