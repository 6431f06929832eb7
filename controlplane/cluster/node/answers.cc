// ClusterImpl, the admin API: each call is passed to the control loop, and there to the part that serves it.
#include <memory>
#include <vector>

#include "controlplane/cluster/node/impl.h"
#include "controlplane/cluster/node_db/election_thread.h"

namespace aurora::cluster {

void ClusterImpl::VerifySync(bool repair, Duration timeout, ClusterReply<v1::VerifySyncResponse> reply) {
  OnLoopLater(std::move(reply), [this, repair, timeout](auto shared) {
    node_.sync->Verify(repair, timeout, [shared](absl::StatusOr<v1::VerifySyncResponse> response) {
      (*shared)(std::move(response));
    });
  });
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
                         ClusterReply<v1::RemoveNodeResponse> reply) {
  ChangeOnLoop(std::move(reply), [this, actor, node_id]() -> absl::StatusOr<v1::RemoveNodeResponse> {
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

void ClusterImpl::Status(ClusterReply<v1::GetClusterStatusResponse> reply) {
  OnLoopLater(std::move(reply), [this](const auto& shared) { status_.ReplyStatus(shared); });
}

void ClusterImpl::Nodes(ClusterReply<v1::ListNodesResponse> reply) {
  OnLoopLater(std::move(reply), [this](const auto& shared) { status_.ReplyNodes(shared); });
}

void ClusterImpl::LiveNodes(ClusterReply<std::vector<std::string>> reply) {
  OnLoop(std::move(reply), [this] { return status_.LiveNodeIds(); });
}

void ClusterImpl::SyncStatus(ClusterReply<v1::GetSyncStatusResponse> reply) {
  OnLoop(std::move(reply), [this] { return status_.OwnSyncStatus(); });
}

void ClusterImpl::Keys(ClusterReply<v1::ListGossipKeysResponse> reply) {
  OnLoop(std::move(reply), [this] { return keys_.ListKeys(); });
}

void ClusterImpl::InstallKey(const std::string& actor, const std::string& key_base64,
                             ClusterReply<v1::InstallGossipKeyResponse> reply) {
  ChangeOnLoop(std::move(reply), [this, actor, key_base64] { return keys_.Install(actor, key_base64); });
}

void ClusterImpl::UseKey(const std::string& actor, const std::string& fingerprint,
                         ClusterReply<v1::UseGossipKeyResponse> reply) {
  ChangeOnLoop(std::move(reply), [this, actor, fingerprint] { return keys_.Use(actor, fingerprint); });
}

void ClusterImpl::RemoveKey(const std::string& actor, const std::string& fingerprint,
                            ClusterReply<v1::RemoveGossipKeyResponse> reply) {
  ChangeOnLoop(std::move(reply), [this, actor, fingerprint] { return keys_.Discard(actor, fingerprint); });
}

void ClusterImpl::CreateToken(const std::string& actor, const v1::CreateJoinTokenRequest& request,
                              ClusterReply<v1::CreateJoinTokenResponse> reply) {
  ChangeOnLoop(std::move(reply), [this, actor, request] { return join_auth_.Create(actor, request); });
}

void ClusterImpl::Tokens(ClusterReply<v1::ListJoinTokensResponse> reply) {
  OnLoop(std::move(reply), [this] { return join_auth_.ListTokens(); });
}

void ClusterImpl::RevokeToken(const std::string& actor, const std::string& id,
                              ClusterReply<v1::RevokeJoinTokenResponse> reply) {
  ChangeOnLoop(std::move(reply), [this, actor, id] { return join_auth_.Revoke(actor, id); });
}

void ClusterImpl::FailoverStatus(ClusterReply<v1::GetFailoverStatusResponse> reply) {
  OnLoop(std::move(reply), [this] { return failover_report_.Describe(); });
}

void ClusterImpl::Transfer(const std::string& actor, const v1::TransferLeadershipRequest& request,
                           ClusterReply<v1::TransferLeadershipResponse> reply) {
  OnLoopLater(std::move(reply),
              [this, actor, request](const auto& shared) { commands_.BeginTransfer(actor, request, shared); });
}

void ClusterImpl::UnsafeRecover(const std::string& actor, const v1::UnsafeRecoverRequest& request,
                                ClusterReply<v1::UnsafeRecoverResponse> reply) {
  OnLoop(std::move(reply), [this, actor, request] { return commands_.Recover(actor, request); });
}

void ClusterImpl::CallHub(const std::string& call, ClusterReply<std::string> reply) {
  OnLoopLater(std::move(reply), [this, call](const auto& shared) { questions_.CallOwnHub(call, shared); });
}

void ClusterImpl::Drain(const std::string& actor, const std::string& node_id,
                        ClusterReply<v1::DrainNodeResponse> reply) {
  OnLoopLater(std::move(reply),
              [this, actor, node_id](const auto& shared) { commands_.BeginDrain(actor, node_id, shared); });
}

void ClusterImpl::Undrain(const std::string& actor, const std::string& node_id,
                          ClusterReply<v1::UndrainNodeResponse> reply) {
  OnLoopLater(std::move(reply),
              [this, actor, node_id](const auto& shared) { commands_.BeginUndrain(actor, node_id, shared); });
}

void ClusterImpl::AddVoters(const std::string& actor, const v1::AddVotersRequest& request,
                            ClusterReply<v1::AddVotersResponse> reply) {
  OnLoopLater(std::move(reply),
              [this, actor, request](const auto& shared) { commands_.BeginAddVoters(actor, request, shared); });
}

void ClusterImpl::RemoveVoters(const std::string& actor, const v1::RemoveVotersRequest& request,
                               ClusterReply<v1::RemoveVotersResponse> reply) {
  OnLoopLater(std::move(reply),
              [this, actor, request](const auto& shared) { commands_.BeginRemoveVoters(actor, request, shared); });
}

void ClusterImpl::Ask(Group group, const std::string& node_id, const std::string& method, const std::string& request,
                      Duration within, absl::AnyInvocable<void(admin::PeerAnswers)> done) {
  const auto ask = [this, group, node_id, method, request, within](const auto& shared) {
    questions_.AskNodes(group, node_id, method, request, within, shared);
  };
  OnLoopLater<admin::PeerAnswers>(
      [done = std::move(done)](absl::StatusOr<admin::PeerAnswers> answers) mutable {
        done(answers.ok() ? *std::move(answers) : admin::PeerAnswers());
      },
      ask);
}

}  // namespace aurora::cluster
