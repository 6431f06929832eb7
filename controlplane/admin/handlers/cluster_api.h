// ClusterApi: what the admin API asks of the cluster: its members, the election, the gossip keyring.
// controlplane/cluster/node implements it on the control loop; there is none while clustering is off.
// Source: docs/internals/founding.md#status-of-a-node, docs/internals/failover.md. Thread: any. The reply runs exactly
// once, on the control loop, and must only post its work elsewhere.
// Errors: InvalidArgument "field: …", NotFound, FailedPrecondition (says what must be true first).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "aurora/v1/admin.pb.h"
#include "controlplane/admin/handlers/plans/outage_scenarios.h"
#include "controlplane/peers/peers.h"
#include "shared/base/time.h"
#include "shared/fields/fields.h"

namespace aurora::admin {

struct Caller;

using PeerAnswers = peers::Responses;
using PeerAnswerer = std::function<void(const std::string& method, const std::string& request,
                                        absl::AnyInvocable<void(absl::StatusOr<std::string>)> respond)>;

class ClusterApi : public peers::Peers {
 public:
  using Group = peers::Group;

  // The members that are up and do not know all policy fields of this node.
  virtual fields::MemberVersions OlderMembers() const { return {}; }
  // On a leaf: has a hub carry out an encoded v1::LeafCall. It is never sent twice.
  virtual void CallHub(const std::string& call, Reply<std::string> reply) = 0;
  // Who answers such questions here. Call it once, before the first stream comes up.
  virtual void SetAnswerer(PeerAnswerer answerer) = 0;
  virtual void Status(Reply<v1::GetClusterStatusResponse> reply) = 0;
  // The ids of the nodes that may serve requests now, this one included. A leaf knows them without asking a hub.
  virtual void LiveNodes(Reply<std::vector<std::string>> reply) = 0;
  // For a rehearsal. A leaf knows only some of the nodes.
  virtual void Outages(Reply<SharedOutageScenarios> reply) = 0;
  virtual void SyncStatus(Reply<v1::GetSyncStatusResponse> reply) = 0;
  // The rows of a backup were merged. A mark then keeps this node from admitting requests at its next start. It is
  // dropped once the node has caught up with all members in this start.
  virtual void Restored() = 0;
  virtual void VerifySync(bool repair, Duration timeout, Reply<v1::VerifySyncResponse> reply) = 0;
  virtual void Remove(const std::string& actor, const std::string& node_id,
                      Reply<v1::RemoveNodeResponse> reply) = 0;
  // The reply comes when a member has responded at the address, or after some seconds.
  virtual void Contact(const std::string& address, Reply<v1::ContactNodeResponse> reply) = 0;
  virtual void Keys(Reply<v1::ListGossipKeysResponse> reply) = 0;
  virtual void InstallKey(const std::string& actor, const std::string& key_base64,
                          Reply<v1::InstallGossipKeyResponse> reply) = 0;
  virtual void UseKey(const std::string& actor, const std::string& fingerprint,
                      Reply<v1::UseGossipKeyResponse> reply) = 0;
  virtual void RemoveKey(const std::string& actor, const std::string& fingerprint,
                         Reply<v1::RemoveGossipKeyResponse> reply) = 0;
  virtual void MembersKeys(Reply<v1::ListMembersKeysResponse> reply) = 0;
  virtual void RevokeMembersKey(const std::string& actor, const std::string& id,
                           Reply<v1::RevokeMembersKeyResponse> reply) = 0;
  virtual void FailoverStatus(Reply<v1::GetFailoverStatusResponse> reply) = 0;
  // The reply comes when another node is active or the request's timeout has passed.
  virtual void Transfer(const std::string& actor, const v1::TransferLeadershipRequest& request,
                        Reply<v1::TransferLeadershipResponse> reply) = 0;
  virtual void Drain(const std::string& actor, const std::string& node_id,
                     Reply<v1::DrainNodeResponse> reply) = 0;
  virtual void Undrain(const std::string& actor, const std::string& node_id,
                       Reply<v1::UndrainNodeResponse> reply) = 0;
  virtual void Cordon(const v1::CordonNodeRequest& request, Reply<v1::CordonNodeResponse> reply) = 0;
  virtual void Uncordon(const v1::UncordonNodeRequest& request, Reply<v1::UncordonNodeResponse> reply) = 0;
  virtual void SwitchRegion(const std::string& region, Reply<v1::SwitchRegionResponse> reply) = 0;
  virtual void AddVoters(const std::string& actor, const v1::AddVotersRequest& request,
                         Reply<v1::AddVotersResponse> reply) = 0;
  virtual void RemoveVoters(const std::string& actor, const v1::RemoveVotersRequest& request,
                            Reply<v1::RemoveVotersResponse> reply) = 0;
  virtual void UnsafeRecover(const std::string& actor, const v1::UnsafeRecoverRequest& request,
                             Reply<v1::UnsafeRecoverResponse> reply) = 0;
};

}  // namespace aurora::admin
