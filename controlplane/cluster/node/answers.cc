// ClusterImpl, the admin API: each call is passed to the control loop, and there to the part that serves it.
#include <memory>
#include <vector>

#include "controlplane/cluster/node/impl.h"
#include "controlplane/cluster/node_db/election_thread.h"

namespace aurora::cluster {

void ClusterImpl::VerifySync(bool repair, Duration timeout, admin::Reply<v1::VerifySyncResponse> reply) {
  OnLoopLater(reply, [this, repair, timeout, reply] { node_.sync->Verify(repair, timeout, reply); });
}

// Writes run in order, so this one ends after those of the change. It repeats them to learn whether they succeed.
void ClusterImpl::AfterStored(std::function<void(const absl::Status&)> done) {
  const auto write = [ring = keys_.RingWrite(), tokens = join_auth_.TokensWrite()](identity::ElectionDb& db) {
    AURORA_RETURN_IF_ERROR(ring(db));
    return tokens(db);
  };
  node_.deps.election->Submit(write, [mailbox = node_.deps.mailbox, done = std::move(done)](absl::Status status) {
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
    roster::RemoveResult result = roster::RemoveResult::kUnknown;
    roster_driver_.Step(
        [&](Instant now, int64_t wall, auto& out) { result = node_.roster->Remove(now, wall, node_id, out); });
    if (const hubs::Directory::Entry* leaf = role_.directory().Find(node_id); leaf != nullptr) {
      result = roster::RemoveResult::kStillHere;
      if (role_.directory().MayRemove(uv::Loop::Now(), node_id)) {
        result = roster::RemoveResult::kRemoved;
        const std::string uid = leaf->leaf.uid;
        role_.directory().Forget(node_id);
        roster_driver_.Step(
            [&](Instant now, int64_t wall, auto& out) { node_.roster->RemoveLeaf(now, {uid, node_id, wall}, out); });
      }
    }
    switch (result) {
      case roster::RemoveResult::kRemoved:
        node_.Tell(false, "node_remove_asked", "node " + node_id + " removed by " + actor);
        return v1::RemoveNodeResponse();
      case roster::RemoveResult::kUnknown:
        return NotFound("node \"" + node_id + "\" not found; `nodes list` shows the members");
      case roster::RemoveResult::kIsSelf:
        return FailedPrecondition("node \"" + node_id + "\" is this node: stop it and run the command on another node");
      case roster::RemoveResult::kStillHere:
        break;
    }
    return FailedPrecondition("node \"" + node_id +
                              "\" is alive: stop it first; only a node that has failed or left can be removed");
  });
}

void ClusterImpl::Status(admin::Reply<v1::GetClusterStatusResponse> reply) {
  OnLoopLater(reply, [this, reply] { status_.ReplyStatus(regions_.AddingStatus(reply)); });
}

void ClusterImpl::Nodes(admin::Reply<v1::ListNodesResponse> reply) {
  OnLoopLater(reply, [this, reply] { status_.ReplyNodes(reply); });
}

void ClusterImpl::LiveNodes(admin::Reply<std::vector<std::string>> reply) {
  OnLoop(reply, [this] { return status_.LiveNodeIds(); });
}

void ClusterImpl::SyncStatus(admin::Reply<v1::GetSyncStatusResponse> reply) {
  OnLoop(reply, [this] { return status_.OwnSyncStatus(); });
}

void ClusterImpl::Keys(admin::Reply<v1::ListGossipKeysResponse> reply) {
  OnLoop(reply, [this] { return keys_.ListKeys(); });
}

void ClusterImpl::InstallKey(const std::string& actor, const std::string& key_base64,
                             admin::Reply<v1::InstallGossipKeyResponse> reply) {
  ChangeOnLoop(reply, [this, actor, key_base64] { return keys_.Install(actor, key_base64); });
}

void ClusterImpl::UseKey(const std::string& actor, const std::string& fingerprint,
                         admin::Reply<v1::UseGossipKeyResponse> reply) {
  ChangeOnLoop(reply, [this, actor, fingerprint] { return keys_.Use(actor, fingerprint); });
}

void ClusterImpl::RemoveKey(const std::string& actor, const std::string& fingerprint,
                            admin::Reply<v1::RemoveGossipKeyResponse> reply) {
  ChangeOnLoop(reply, [this, actor, fingerprint] { return keys_.Discard(actor, fingerprint); });
}

void ClusterImpl::CreateToken(const std::string& actor, const v1::CreateJoinTokenRequest& request,
                              admin::Reply<v1::CreateJoinTokenResponse> reply) {
  ChangeOnLoop(reply, [this, actor, request] { return join_auth_.Create(actor, request); });
}

void ClusterImpl::Tokens(admin::Reply<v1::ListJoinTokensResponse> reply) {
  OnLoop(reply, [this] { return join_auth_.ListTokens(); });
}

void ClusterImpl::RevokeToken(const std::string& actor, const std::string& id,
                              admin::Reply<v1::RevokeJoinTokenResponse> reply) {
  ChangeOnLoop(reply, [this, actor, id] { return join_auth_.Revoke(actor, id); });
}

void ClusterImpl::FailoverStatus(admin::Reply<v1::GetFailoverStatusResponse> reply) {
  OnLoop(reply, [this] { return failover_report_.Describe(); });
}

void ClusterImpl::Transfer(const std::string& actor, const v1::TransferLeadershipRequest& request,
                           admin::Reply<v1::TransferLeadershipResponse> reply) {
  OnLoopLater(reply, [this, actor, request, reply] { commands_.BeginTransfer(actor, request, reply); });
}

void ClusterImpl::UnsafeRecover(const std::string& actor, const v1::UnsafeRecoverRequest& request,
                                admin::Reply<v1::UnsafeRecoverResponse> reply) {
  OnLoop(reply, [this, actor, request] { return commands_.Recover(actor, request); });
}

void ClusterImpl::CallHub(const std::string& call, admin::Reply<std::string> reply) {
  OnLoopLater(reply, [this, call, reply] { questions_.CallOwnHub(call, reply); });
}

void ClusterImpl::Drain(const std::string& actor, const std::string& node_id,
                        admin::Reply<v1::DrainNodeResponse> reply) {
  OnLoopLater(reply, [this, actor, node_id, reply] { commands_.BeginDrain(actor, node_id, reply); });
}

void ClusterImpl::Undrain(const std::string& actor, const std::string& node_id,
                          admin::Reply<v1::UndrainNodeResponse> reply) {
  OnLoopLater(reply, [this, actor, node_id, reply] { commands_.BeginUndrain(actor, node_id, reply); });
}

void ClusterImpl::Cordon(const v1::CordonNodeRequest& request, admin::Reply<v1::CordonNodeResponse> reply) {
  OnLoopLater(reply, [this, request, reply] { rotation_.Cordon(request, reply); });
}

void ClusterImpl::SwitchRegion(const std::string& region, admin::Reply<v1::SwitchRegionResponse> reply) {
  OnLoopLater(reply, [this, region, reply] { regions_.Switch(region, reply); });
}

void ClusterImpl::Uncordon(const v1::UncordonNodeRequest& request, admin::Reply<v1::UncordonNodeResponse> reply) {
  OnLoopLater(reply, [this, request, reply] { rotation_.Uncordon(request, reply); });
}

void ClusterImpl::AddVoters(const std::string& actor, const v1::AddVotersRequest& request,
                            admin::Reply<v1::AddVotersResponse> reply) {
  OnLoopLater(reply, [this, actor, request, reply] { commands_.BeginAddVoters(actor, request, reply); });
}

void ClusterImpl::RemoveVoters(const std::string& actor, const v1::RemoveVotersRequest& request,
                               admin::Reply<v1::RemoveVotersResponse> reply) {
  OnLoopLater(reply, [this, actor, request, reply] { commands_.BeginRemoveVoters(actor, request, reply); });
}

void ClusterImpl::Ask(Group group, const std::string& node_id, const std::string& method, const std::string& request,
                      Duration within, absl::AnyInvocable<void(admin::PeerAnswers)> done) {
  const admin::Reply<admin::PeerAnswers> reply = [done = std::move(done)](auto answers) mutable {
    done(answers.ok() ? *std::move(answers) : admin::PeerAnswers());
  };
  OnLoopLater(reply, [=, this] { questions_.AskNodes(group, node_id, method, request, within, reply); });
}

}  // namespace aurora::cluster
