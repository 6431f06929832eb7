// Service: connects the Keeper to the admin API, to the other nodes and to the port for new nodes. In a cluster without
// its own CA it only returns instructions. Source: docs/internals/joining.md#invitations-and-the-clusters-own-ca.
// Thread: the control loop's; WithOwnProblem and EnrollmentApi on any. The keeper runs on a thread of its own.
// Errors: damaged files stop renewals and invitations, but not the node.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "controlplane/admin/handlers/deps.h"
#include "controlplane/admin/handlers/enrollment_api.h"
#include "controlplane/admin/usage/worker.h"
#include "controlplane/cluster/ca_keeper/keeper.h"
#include "controlplane/cluster/ca_service/join_port.h"
#include "controlplane/cluster/node/cluster.h"
#include "controlplane/peers/dispatcher.h"
#include "shared/uv/timer.h"

namespace aurora::enrollment {

class Service final : public admin::EnrollmentApi {
 public:
  Service(uv::Loop& loop, uv::Mailbox& mailbox, cluster::Cluster& cluster, const admin::Deps& deps);

  void Start(peers::Dispatcher& calls);
  // Call it before the cluster and the store end.
  void Stop();
  // Adds why this node's certificate is not being renewed, if that is so.
  std::vector<std::string> WithOwnProblem(std::vector<std::string> problems) const;

  void Invite(const std::string& actor, const v1::CreateInvitationRequest& request,
              admin::Reply<v1::CreateInvitationResponse> reply) override;
  void List(admin::Reply<v1::ListInvitationsResponse> reply) override;
  void Revoke(const v1::RevokeInvitationRequest& request, admin::Reply<v1::RevokeInvitationResponse> reply) override;
  admin::Reply<v1::RemoveNodeResponse> EndingRenewals(const std::string& node_id,
                                                      admin::Reply<v1::RemoveNodeResponse> reply) override;

 private:
  using Fail = std::function<void(const absl::Status&)>;

  struct InviteCall {
    std::string actor;
    std::string address;
    std::string request_id;
    int64_t valid_s = 0;
    admin::Reply<v1::CreateInvitationResponse> reply;
    int retries = 0;
  };

  // Runs `task` on the keeper's thread. Runs `fail` instead if there is no keeper, or if the thread takes no work.
  void OnKeeper(const Fail& fail, std::function<void()> task);
  // Runs `task` on the control loop.
  void WithView(const Fail& fail, std::function<void(const View&)> task);
  void OnKeeperWithView(const Fail& fail, std::function<void(const View&)> task);

  void TryInvite(const InviteCall& call);
  admin::Reply<v1::CreateInvitationResponse> AddingWarnings(admin::Reply<v1::CreateInvitationResponse> reply);
  void Redeem(const v1::JoinRequest& request, const std::string& ip, const admin::Reply<v1::JoinGrant>& reply);
  void OnSync(const v1::EnrollmentSync& request, const admin::Reply<v1::EnrollmentSync>& reply);
  void Tick();
  int64_t Now() const { return unix_ms_() / 1000; }

  // These run on the keeper's thread.
  Keeper& keeper() const { return **keeper_; }
  absl::StatusOr<v1::CreateInvitationResponse> InviteHere(View view, const InviteCall& call);
  v1::ListInvitationsResponse ListHere() const;
  absl::StatusOr<v1::RevokeInvitationResponse> RevokeHere(const std::string& id);
  v1::InvitationInfo InfoOf(const v1::IssuedInvitation& invitation) const;
  void BeginRound();
  void EndRound(const View& view, const peers::Responses& responses);
  void SetProblem(const std::string& problem);

  cluster::Cluster& cluster_;
  const config::Config& config_;
  store::Store& store_;
  const std::function<int64_t()> unix_ms_;
  const bool has_own_ca_;
  absl::StatusOr<std::unique_ptr<Keeper>> keeper_;
  JoinPort port_;
  uv::Timer second_;
  std::vector<InviteCall> awaiting_ca_key_;
  // The latest request ids with their invitations. Only the keeper's thread uses them.
  std::deque<std::pair<std::string, std::string>> invited_;
  bool is_member_ = false;
  int64_t last_rejection_s_ = 0;
  std::atomic<bool> stopped_ = false;
  std::atomic<bool> round_runs_ = false;
  mutable std::mutex mutex_;
  std::string problem_;  // guarded by mutex_
  traffic::Worker worker_{/*waiting_max=*/1024};
};

}  // namespace aurora::enrollment
