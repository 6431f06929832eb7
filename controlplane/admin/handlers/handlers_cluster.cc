#include "controlplane/admin/handlers/audit/audited.h"
#include "controlplane/admin/handlers/enrollment_api.h"
#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/admin/handlers/with_cluster.h"
#include "controlplane/verdicts/actions.h"
#include "shared/base/status.h"

namespace aurora::admin {
namespace {

absl::Status NoClusterToJoin() {
  return FailedPrecondition(
      "clustering is off on this node: stop it, and start it with `aurora run --cluster` and its usual flags "
      "(for the systemd units: `sudo aurora run --cluster --service`); it keeps its policy");
}

}  // namespace

void ClusterCalls::Handle(const Caller&, const v1::GetClusterStatusRequest&,
                          Reply<v1::GetClusterStatusResponse> reply) {
  ShowCluster(deps_.cluster, std::move(reply), &ClusterApi::Status);
}

void ClusterCalls::Handle(const Caller&, const v1::ListNodesRequest&, Reply<v1::ListNodesResponse> reply) {
  ShowMembers<v1::ListNodesResponse>(deps_.cluster, std::move(reply), [](auto failover, auto members) {
    verdicts::JudgeMembers(failover, members);
    return members;
  });
}

void ClusterCalls::Handle(const Caller& c, const v1::RemoveNodeRequest& r, Reply<v1::RemoveNodeResponse> reply) {
  reply = Audited(deps_, c, {"remove", "Node", r.node_id(), ""}, std::move(reply));
  if (deps_.enrollment != nullptr) {
    reply = deps_.enrollment->EndingRenewals(r.node_id(), std::move(reply));
  }
  WithCluster(deps_.cluster, std::move(reply), [&](ClusterApi& cluster, auto to) {
    if (r.node_id().empty()) {
      to(InvalidArgument("node_id: is empty; `nodes list` shows them"));
      return;
    }
    cluster.Remove(c.actor, r.node_id(), std::move(to));
  });
}

void ClusterCalls::Handle(const Caller&, const v1::ListGossipKeysRequest&, Reply<v1::ListGossipKeysResponse> reply) {
  WithCluster(deps_.cluster, std::move(reply), [](ClusterApi& cluster, auto to) { cluster.Keys(std::move(to)); });
}

void ClusterCalls::Handle(const Caller& c, const v1::InstallGossipKeyRequest& r,
                          Reply<v1::InstallGossipKeyResponse> reply) {
  reply = Audited(deps_, c, {"install", "GossipKey", "", ""}, std::move(reply),
                  [](const v1::InstallGossipKeyResponse& answer) { return answer.key().fingerprint(); });
  WithCluster(deps_.cluster, std::move(reply),
              [&](ClusterApi& cluster, auto to) { cluster.InstallKey(c.actor, r.key(), std::move(to)); });
}

void ClusterCalls::Handle(const Caller& c, const v1::UseGossipKeyRequest& r, Reply<v1::UseGossipKeyResponse> reply) {
  reply = Audited(deps_, c, {"use", "GossipKey", r.fingerprint(), ""}, std::move(reply));
  WithCluster(deps_.cluster, std::move(reply),
              [&](ClusterApi& cluster, auto to) { cluster.UseKey(c.actor, r.fingerprint(), std::move(to)); });
}

void ClusterCalls::Handle(const Caller& c, const v1::RemoveGossipKeyRequest& r,
                          Reply<v1::RemoveGossipKeyResponse> reply) {
  reply = Audited(deps_, c, {"remove", "GossipKey", r.fingerprint(), ""}, std::move(reply));
  WithCluster(deps_.cluster, std::move(reply),
              [&](ClusterApi& cluster, auto to) { cluster.RemoveKey(c.actor, r.fingerprint(), std::move(to)); });
}

void ClusterCalls::Handle(const Caller&, const v1::ListMembersKeysRequest&, Reply<v1::ListMembersKeysResponse> reply) {
  WithCluster(deps_.cluster, std::move(reply),
              [](ClusterApi& cluster, auto to) { cluster.MembersKeys(std::move(to)); });
}

void ClusterCalls::Handle(const Caller& c, const v1::RevokeMembersKeyRequest& r,
                          Reply<v1::RevokeMembersKeyResponse> reply) {
  reply = Audited(deps_, c, {"revoke", "MembersKey", r.id(), ""}, std::move(reply));
  WithCluster(deps_.cluster, std::move(reply),
              [&](ClusterApi& cluster, auto to) { cluster.RevokeMembersKey(c.actor, r.id(), std::move(to)); });
}

void ClusterCalls::Handle(const Caller& c, const v1::CreateInvitationRequest& r,
                          Reply<v1::CreateInvitationResponse> reply) {
  if (deps_.enrollment == nullptr) {
    reply(NoClusterToJoin());
    return;
  }

  // Instructions for a manual setup create nothing, so they get no audit entry.
  const auto audited = Audited(deps_, c, {"create", "Invitation", "", ""}, reply,
                               [](const v1::CreateInvitationResponse& created) { return created.invitation().id(); });
  deps_.enrollment->Invite(c.actor, r, [reply, audited](absl::StatusOr<v1::CreateInvitationResponse> response) {
    const auto& respond = response.ok() && response->has_invitation() ? audited : reply;
    respond(std::move(response));
  });
}

void ClusterCalls::Handle(const Caller&, const v1::ListInvitationsRequest&, Reply<v1::ListInvitationsResponse> reply) {
  if (deps_.enrollment == nullptr) {
    reply(v1::ListInvitationsResponse());
    return;
  }
  deps_.enrollment->List(std::move(reply));
}

void ClusterCalls::Handle(const Caller& c, const v1::RevokeInvitationRequest& r,
                          Reply<v1::RevokeInvitationResponse> reply) {
  if (deps_.enrollment == nullptr) {
    reply(NoClusterToJoin());
    return;
  }
  deps_.enrollment->Revoke(r, Audited(deps_, c, {"revoke", "Invitation", r.id(), ""}, std::move(reply)));
}

}  // namespace aurora::admin
