// ClusterImpl, the admin API: each call is passed to the control loop, and there to the part that serves it.
#include <memory>
#include <vector>

#include "controlplane/cluster/node/impl.h"
#include "controlplane/cluster/node_db/election_thread.h"
#include "controlplane/cluster/report/outage_scenarios.h"
#include "controlplane/cluster/report/topology_report.h"

namespace aurora::cluster {

// Other nodes make these calls for their operators.
void ClusterImpl::HandleCalls() {
  parts_->questions.node_calls().Handle(peers::kCordon, std::bind_front(&ClusterImpl::Cordon, this));
  parts_->questions.node_calls().Handle(peers::kUncordon, std::bind_front(&ClusterImpl::Uncordon, this));
  parts_->questions.hub_calls().Handle(peers::kNodes, [this](peers::Empty, const auto& reply) { Nodes(reply); });
  parts_->questions.hub_calls().Handle(peers::kStatus, [this](peers::Empty, const auto& reply) { Status(reply); });
}

void ClusterImpl::VerifySync(bool repair, Duration timeout, admin::Reply<v1::VerifySyncResponse> reply) {
  OnLoopLater(reply, [this, repair, timeout, reply] { sync_->Verify(repair, timeout, reply); });
}

// Writes run in order, so this one ends after those of the change. It repeats them to learn whether they succeed.
void ClusterImpl::AfterStored(std::function<void(const absl::Status&)> done) {
  const auto write = [ring = parts_->keys.RingWrite(),
                      members_keys = parts_->join_auth.MembersKeysWrite()](identity::ElectionDb& db) {
    AURORA_RETURN_IF_ERROR(ring(db));
    return members_keys(db);
  };
  deps_.election->Submit(write, [mailbox = deps_.mailbox, done = std::move(done)](absl::Status status) {
    if (!status.ok()) {
      status = Unavailable("the change is in effect, but this node could not store it and loses it at a restart: " +
                           std::string(status.message()));
    }
    if (!mailbox->Post([done, status] { done(status); })) {
      done(status);
    }
  });
}

void ClusterImpl::Remove(const std::string& actor, const std::string& node_id,
                         admin::Reply<v1::RemoveNodeResponse> reply) {
  ChangeOnLoop(reply, [this, actor, node_id]() -> absl::StatusOr<v1::RemoveNodeResponse> {
    AURORA_RETURN_IF_ERROR(parts_->roster_driver.Remove(actor, node_id));
    return v1::RemoveNodeResponse();
  });
}

void ClusterImpl::Contact(const std::string& address, admin::Reply<v1::ContactNodeResponse> reply) {
  OnLoopLater(reply, [this, address, reply] { parts_->contacts.Begin(address, reply); });
}

void ClusterImpl::Status(admin::Reply<v1::GetClusterStatusResponse> reply) {
  OnLoopLater(reply, [this, reply] { parts_->status.ReplyStatus(reply); });
}

void ClusterImpl::Nodes(admin::Reply<v1::ListNodesResponse> reply) {
  OnLoopLater(reply, [this, reply] { parts_->status.ReplyNodes(reply); });
}

void ClusterImpl::LiveNodes(admin::Reply<std::vector<std::string>> reply) {
  OnLoop(reply, [this] { return parts_->status.LiveNodeIds(); });
}

void ClusterImpl::Outages(admin::Reply<admin::SharedOutageScenarios> reply) {
  OnLoop(reply, [this] {
    return ScenariosOfCluster(ReadTopology({.self = self_,
                                            .failover = *failover_,
                                            .role = parts_->role,
                                            .stand_in = parts_->traffic.stand_in().view(),
                                            .regions = parts_->traffic.regions()}));
  });
}

void ClusterImpl::SyncStatus(admin::Reply<v1::GetSyncStatusResponse> reply) {
  OnLoop(reply, [this] { return parts_->status.OwnSyncStatus(); });
}

void ClusterImpl::Keys(admin::Reply<v1::ListGossipKeysResponse> reply) {
  OnLoop(reply, [this] { return parts_->keys.ListKeys(); });
}

void ClusterImpl::InstallKey(const std::string& actor, const std::string& key_base64,
                             admin::Reply<v1::InstallGossipKeyResponse> reply) {
  ChangeOnLoop(reply, [this, actor, key_base64] { return parts_->keys.Install(actor, key_base64); });
}

void ClusterImpl::UseKey(const std::string& actor, const std::string& fingerprint,
                         admin::Reply<v1::UseGossipKeyResponse> reply) {
  ChangeOnLoop(reply, [this, actor, fingerprint] { return parts_->keys.Use(actor, fingerprint); });
}

void ClusterImpl::RemoveKey(const std::string& actor, const std::string& fingerprint,
                            admin::Reply<v1::RemoveGossipKeyResponse> reply) {
  ChangeOnLoop(reply, [this, actor, fingerprint] { return parts_->keys.Discard(actor, fingerprint); });
}

void ClusterImpl::MembersKeys(admin::Reply<v1::ListMembersKeysResponse> reply) {
  OnLoop(reply, [this] { return parts_->join_auth.ListMembersKeys(); });
}

void ClusterImpl::RevokeMembersKey(const std::string& actor, const std::string& id,
                              admin::Reply<v1::RevokeMembersKeyResponse> reply) {
  ChangeOnLoop(reply, [this, actor, id] { return parts_->join_auth.Revoke(actor, id); });
}

void ClusterImpl::FailoverStatus(admin::Reply<v1::GetFailoverStatusResponse> reply) {
  OnLoop(reply, [this] { return parts_->failover_report.Describe(); });
}

void ClusterImpl::Transfer(const std::string& actor, const v1::TransferLeadershipRequest& request,
                           admin::Reply<v1::TransferLeadershipResponse> reply) {
  OnLoopLater(reply, [this, actor, request, reply] { parts_->commands.BeginTransfer(actor, request, reply); });
}

void ClusterImpl::UnsafeRecover(const std::string& actor, const v1::UnsafeRecoverRequest& request,
                                admin::Reply<v1::UnsafeRecoverResponse> reply) {
  OnLoop(reply, [this, actor, request] { return parts_->commands.Recover(actor, request); });
}

void ClusterImpl::CallHub(const std::string& call, admin::Reply<std::string> reply) {
  OnLoopLater(reply, [this, call, reply] { parts_->questions.CallOwnHub(call, reply); });
}

void ClusterImpl::Drain(const std::string& actor, const std::string& node_id,
                        admin::Reply<v1::DrainNodeResponse> reply) {
  OnLoopLater(reply, [this, actor, node_id, reply] { parts_->commands.BeginDrain(actor, node_id, reply); });
}

void ClusterImpl::Undrain(const std::string& actor, const std::string& node_id,
                          admin::Reply<v1::UndrainNodeResponse> reply) {
  OnLoopLater(reply, [this, actor, node_id, reply] { parts_->commands.BeginUndrain(actor, node_id, reply); });
}

void ClusterImpl::Cordon(const v1::CordonNodeRequest& request, admin::Reply<v1::CordonNodeResponse> reply) {
  OnLoopLater(reply, [this, request, reply] { parts_->traffic.rotation().Cordon(request, reply); });
}

void ClusterImpl::SwitchRegion(const std::string& region, admin::Reply<v1::SwitchRegionResponse> reply) {
  OnLoopLater(reply, [this, region, reply] { parts_->traffic.regions().Switch(region, reply); });
}

void ClusterImpl::Uncordon(const v1::UncordonNodeRequest& request, admin::Reply<v1::UncordonNodeResponse> reply) {
  OnLoopLater(reply, [this, request, reply] { parts_->traffic.rotation().Uncordon(request, reply); });
}

void ClusterImpl::AddVoters(const std::string& actor, const v1::AddVotersRequest& request,
                            admin::Reply<v1::AddVotersResponse> reply) {
  OnLoopLater(reply, [this, actor, request, reply] { parts_->commands.BeginAddVoters(actor, request, reply); });
}

void ClusterImpl::RemoveVoters(const std::string& actor, const v1::RemoveVotersRequest& request,
                               admin::Reply<v1::RemoveVotersResponse> reply) {
  OnLoopLater(reply, [this, actor, request, reply] { parts_->commands.BeginRemoveVoters(actor, request, reply); });
}

void ClusterImpl::Ask(Group group, const std::string& node_id, const std::string& method, const std::string& request,
                      Duration within, absl::AnyInvocable<void(admin::PeerAnswers)> done) {
  const admin::Reply<admin::PeerAnswers> reply = [done = std::move(done)](auto answers) mutable {
    done(answers.ok() ? *std::move(answers) : admin::PeerAnswers());
  };
  OnLoopLater(reply, [=, this] { parts_->questions.AskNodes(group, node_id, method, request, within, reply); });
}

}  // namespace aurora::cluster
