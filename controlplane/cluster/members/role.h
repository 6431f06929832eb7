// HubRole: whether this node is a hub or a leaf. A hub has a directory of all leaves; a leaf has the hubs to which it
// attaches. Source: docs/internals/hubs.md.
// Thread: the control loop's; leaf() and OlderMembers() on any. Errors: none. Always: a stream belongs to one role, so
// a change of the role closes them all.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controlplane/cluster/failover/failover.h"
#include "controlplane/cluster/hubs/directory.h"
#include "controlplane/cluster/hubs/recent.h"
#include "controlplane/cluster/hubs/restore.h"
#include "controlplane/cluster/hubs/role.h"
#include "controlplane/cluster/hubs/uplinks.h"
#include "controlplane/cluster/members/events.h"
#include "controlplane/cluster/members/leaf_codec.h"
#include "controlplane/cluster/members/self.h"
#include "controlplane/cluster/node_db/election_thread.h"
#include "controlplane/cluster/policy_sync/policy_sync.h"
#include "controlplane/cluster/roster/roster.h"
#include "controlplane/cluster/transport/links.h"
#include "controlplane/gossip/driver/gossip.h"
#include "controlplane/gossip/swim/meta.h"
#include "shared/fields/fields.h"
#include "shared/uv/loop.h"

namespace aurora::cluster {

// These three are for the components that open before a HubRole exists.
StoredRole LoadRole(const Self& self);
bool StartsAsLeaf(const Self& self, const StoredRole& stored);
membership::NodeMeta FirstGossipMeta(const Self& self, bool leaf, uint16_t sync_port);

class HubRole {
 public:
  struct Deps {
    const Self& self;
    identity::ElectionThread& election;
    Events& events;
    roster::Roster& roster;
    streams::Links& links;
    sync::PolicySync& sync;
    gossip::Gossip& gossip;
    failover::Failover& failover;
    uint16_t sync_port = 0;
    std::function<void()> announce;           // sends a heartbeat, because its content has changed
    std::function<void()> on_limits_changed;  // the nodes with which limits are counted may have changed
  };

  HubRole(Deps deps, StoredRole stored);

  void TellAttached();
  // Returns true if the peer's heartbeat can wait for the next second. Reviewing it walks all leaves and sends their
  // whole list to every other hub, so a hub with many does that at once only for a leaf that leaves the balancer.
  bool MayDeferReview(const streams::PeerState& peer) const;
  void OnReplicateStream(const std::string& uid, bool up);
  void OnLeaves(const std::string& uid, const std::string& encoded);
  void ReviewLeaves();
  roster::ClusterView ViewWithLeaves() const;
  // Returns the nodes of the directory that the roster's view lacks.
  std::vector<roster::NodeView> LeavesBeside(const roster::ClusterView& view) const;
  // For the status; empty: no node is lost.
  std::string LostWarning() const;
  // True if this node, as a leaf, keeps serving without a hub.
  bool OutlastsHubs() const { return deps_.self.leaf_serves_stale && recent_.KnowsHub(); }
  bool SearchesSeeds() const;
  void StoreRole();
  size_t EnoughHubs() const;
  void PublishMeta();
  void ReadNodes(const gossip::MemberList& members);
  // See ClusterApi::OlderMembers.
  fields::MemberVersions OlderMembers() const;
  bool ReviewRole();
  std::vector<const streams::PeerState*> CaughtUpHubs() const;
  bool MayAttachTo(const std::string& uid) const;
  void ReviewUplinks();
  void OnClaimsSent(std::string_view uid) { uplinks_.OnClaims(uv::Loop::Now(), uid); }
  void FollowLeader();
  bool AwaitsSuccessor() const;
  bool AwaitsStoppingLeaves();
  std::string LeafProblem() const;
  membership::NodeMeta GossipMeta() const;
  std::string RoleNow() const;
  bool IsFixedLeaf(const std::string& node_id) const;
  // The process will end soon, so the role changes no more.
  void BeginStop();
  // The node says goodbye to its peers now. All parts stop their periodic work.
  void BeginLeave() { leaving_ = true; }
  Duration LeafTimeout() const { return leaf_ ? deps_.self.settings.leaf_timeout : Duration(); }
  void OnPromotionRequest() { promotion_requested_ = leaf_ && deps_.self.settings.hub != config::HubChoice::kNever; }
  // Call it about each second while this leaf has no hub, and none writes to the bucket.
  void OnClaimLapsed() { claim_lapsed_at_ = uv::Loop::Now(); }
  // Call this when the roster has been told the members. True: that ends a change of the role.
  bool FinishChange() { return std::exchange(changing_role_, false); }

  bool leaf() const { return leaf_; }
  bool leaving() const { return leaving_; }
  bool change_decided() const { return change_at_ != Instant::Never(); }
  bool changing() const { return changing_role_; }
  const std::vector<hubs::Node>& nodes() const { return nodes_; }
  const std::vector<streams::Target>& uplinks() const { return hubs_; }
  hubs::Directory& directory() { return directory_; }
  const hubs::Directory& directory() const { return directory_; }
  const std::vector<hubs::Leaf>& attached() const { return attached_; }
  const StoredRole& stored() const { return stored_role_; }

 private:
  static Clocks ClocksNow() { return {uv::Loop::Now(), WallMs()}; }
  void SendLeaves(const std::string& uid, const LeafNews& news);
  LeafNews FirstNews() const;
  void ForgetSettledLosses();
  void TellHasLeaves();
  bool ShouldRestore(Instant now, bool has_hub);
  bool HasClaimLapsed(Instant now) const;
  membership::Placement Placement() const;
  void ChangeRole();

  const Deps deps_;
  std::atomic<bool> leaf_{false};  // written on the loop
  bool stopping_ = false;
  bool leaving_ = false;
  Instant stopping_since_;
  std::set<std::string> stopping_leaves_;  // uids; gossip forgets a leaf before the directory does
  Instant change_at_ = Instant::Never();   // set once a change of the role is decided
  bool changing_role_ = false;             // the roster has not been told the members for the new role yet
  StoredRole stored_role_;
  std::string meta_;                                            // as last given to gossip
  std::vector<hubs::Node> nodes_ = std::vector<hubs::Node>(1);  // the live nodes by gossip, this one first
  std::string too_old_hub_;  // the id of a live hub of a cluster that is left out of nodes_ for its version
  mutable std::mutex older_mutex_;
  fields::MemberVersions older_members_;  // of nodes_; guarded by older_mutex_
  hubs::Role role_{EnoughHubs()};
  hubs::RecentNodes recent_;
  hubs::Restore restore_{uv::Loop::Now(), deps_.self.config.quota.keep_lost};
  hubs::Uplinks uplinks_;
  std::vector<streams::Target> hubs_;  // of a leaf: the hubs that it dials, the preferred one first
  hubs::Directory directory_;          // empty on a leaf
  std::vector<hubs::Leaf> attached_;   // as last sent to the other hubs
  bool promotion_requested_ = false;   // of this leaf, by a hub
  std::optional<Instant> claim_lapsed_at_;
};

}  // namespace aurora::cluster
