// ClusterImpl: the implementation of Cluster. It opens the components, passes the events of the peer streams and of the
// clock to the parts, and moves admin calls to the control loop.
// Internal to controlplane/cluster/node; the interface is cluster.h.
// Thread: the control loop's. Errors: cluster.h.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "controlplane/cluster/members/peers.h"
#include "controlplane/cluster/node/cluster.h"
#include "controlplane/cluster/node/parts.h"
#include "controlplane/cluster/transport/server.h"
#include "shared/uv/timer.h"

namespace aurora::cluster {

class ClusterImpl final : public Cluster {
 public:
  explicit ClusterImpl(ClusterDeps deps);
  ~ClusterImpl() override;

  absl::Status Open();

  void Leave(std::function<void()> done) override;
  void StepDown(std::function<void()> done) override;
  bool MayStop() override { return parts_->leaving.MayStop(); }
  bool VotesAreMoving() override { return parts_->leaving.VotesAreMoving(); }
  bool AwaitsLeaves() override { return parts_->role.AwaitsStoppingLeaves(); }
  std::vector<std::string> NodesWithOtherKeys() const override { return PeersWithOtherKeys(*roster_, *links_); }
  std::string SyncProblem() const override { return sync_->Problem(); }
  std::string ClusterId() const override { return roster_->cluster_id(); }
  std::vector<crypto::Secret> GossipKeyring() const override { return ring_.Keys(); }
  std::vector<hubs::Node> LiveHubs() const override;
  bool HasHub() const override;
  bool IsUsed() const override { return !parts_->yielding.unused(); }
  std::vector<std::string> AbsentNodes() const override;
  void RemoveSilent(const std::string& uid) override { parts_->roster_driver.RemoveSilent(uid); }
  void OnClaimLapsed() override { parts_->role.OnClaimLapsed(); }
  void Restart() override { deps_.restart(); }
  void Meet(const std::string& node_id, const std::string& gossip_addr) override;
  void ContinueCluster() override;
  std::shared_ptr<metrics::Source> metrics() override { return parts_->metrics.source(); }
  void OnHead(uint64_t head, uint64_t urgent) override { sync_->OnHead(head, urgent); }
  void Report(replication::RowRef row, Duration timeout, std::function<void(v1::Propagation)> done) override {
    parts_->questions.ReportRow(std::move(row), timeout, std::move(done));
  }

  void Status(admin::Reply<v1::GetClusterStatusResponse> reply) override;
  void Nodes(admin::Reply<v1::ListNodesResponse> reply) override;
  void LiveNodes(admin::Reply<std::vector<std::string>> reply) override;
  void Outages(admin::Reply<admin::SharedOutageScenarios> reply) override;
  void Restored() override { sync_->Restored(); }
  void SyncStatus(admin::Reply<v1::GetSyncStatusResponse> reply) override;
  void VerifySync(bool repair, Duration timeout, admin::Reply<v1::VerifySyncResponse> reply) override;
  void AskPeers(const std::string& node_id, const std::string& method, const std::string& request, Duration within,
                absl::AnyInvocable<void(admin::PeerAnswers)> done) override {
    Ask(Group::kAll, node_id, method, request, within, std::move(done));
  }
  void AskGroup(Group group, const std::string& method, const std::string& request, Duration within,
                absl::AnyInvocable<void(admin::PeerAnswers)> done) override {
    Ask(group, "", method, request, within, std::move(done));
  }
  bool IsLeaf() const override { return parts_->role.leaf(); }
  fields::MemberVersions OlderMembers() const override { return parts_->role.OlderMembers(); }
  void CallHub(const std::string& call, admin::Reply<std::string> reply) override;
  void SetAnswerer(admin::PeerAnswerer answerer) override { parts_->questions.AnswerWith(std::move(answerer)); }
  void Remove(const std::string& actor, const std::string& node_id,
              admin::Reply<v1::RemoveNodeResponse> reply) override;
  void Contact(const std::string& address, admin::Reply<v1::ContactNodeResponse> reply) override;
  void Keys(admin::Reply<v1::ListGossipKeysResponse> reply) override;
  void InstallKey(const std::string& actor, const std::string& key_base64,
                  admin::Reply<v1::InstallGossipKeyResponse> reply) override;
  void UseKey(const std::string& actor, const std::string& fingerprint,
              admin::Reply<v1::UseGossipKeyResponse> reply) override;
  void RemoveKey(const std::string& actor, const std::string& fingerprint,
                 admin::Reply<v1::RemoveGossipKeyResponse> reply) override;
  void MembersKeys(admin::Reply<v1::ListMembersKeysResponse> reply) override;
  void RevokeMembersKey(const std::string& actor, const std::string& id,
                   admin::Reply<v1::RevokeMembersKeyResponse> reply) override;
  void FailoverStatus(admin::Reply<v1::GetFailoverStatusResponse> reply) override;
  void Transfer(const std::string& actor, const v1::TransferLeadershipRequest& request,
                admin::Reply<v1::TransferLeadershipResponse> reply) override;
  void Drain(const std::string& actor, const std::string& node_id, admin::Reply<v1::DrainNodeResponse> reply) override;
  void Undrain(const std::string& actor, const std::string& node_id,
               admin::Reply<v1::UndrainNodeResponse> reply) override;
  void Cordon(const v1::CordonNodeRequest& request, admin::Reply<v1::CordonNodeResponse> reply) override;
  void Uncordon(const v1::UncordonNodeRequest& request, admin::Reply<v1::UncordonNodeResponse> reply) override;
  void SwitchRegion(const std::string& region, admin::Reply<v1::SwitchRegionResponse> reply) override;
  void AddVoters(const std::string& actor, const v1::AddVotersRequest& request,
                 admin::Reply<v1::AddVotersResponse> reply) override;
  void RemoveVoters(const std::string& actor, const v1::RemoveVotersRequest& request,
                    admin::Reply<v1::RemoveVotersResponse> reply) override;
  void UnsafeRecover(const std::string& actor, const v1::UnsafeRecoverRequest& request,
                     admin::Reply<v1::UnsafeRecoverResponse> reply) override;

 private:
  friend struct Parts;

  // Streams of each kind. The roster has the exact limits; the rest is for streams that are not accepted yet.
  static constexpr size_t kPeersMax = hubs::kMeshMax + hubs::kLeavesPerHubMax + 32;

  // cluster.cc
  absl::Status OpenLinks();
  absl::Status OpenGossip(bool leaf, const std::string& awaited_cluster);
  absl::Status Start();
  std::unique_ptr<failover::Failover> MakeFailover();
  std::string PeerAddr() const;
  void OnSecond();

  // streams.cc
  streams::LinksCallbacks LinkCallbacks();
  std::unique_ptr<sync::PolicySync> MakeSync(std::shared_ptr<const streams::ControlTls> tls);
  gossip::GossipCallbacks GossipCallbacks();

  // answers.cc
  void HandleCalls();
  void Ask(Group group, const std::string& node_id, const std::string& method, const std::string& request,
           Duration within, absl::AnyInvocable<void(admin::PeerAnswers)> done);
  // Runs `task`, which must call `reply`, on the control loop. Replies Unavailable if the loop takes no more work.
  template <class Response, class F>
  void OnLoopLater(const admin::Reply<Response>& reply, F task) {
    if (!deps_.mailbox->Post(std::move(task))) {
      reply(Unavailable("the control loop is stopping or overloaded; try again"));
    }
  }
  // The same for questions that are answered at once.
  template <class Response, class F>
  void OnLoop(const admin::Reply<Response>& reply, F answer) {
    OnLoopLater(reply, [reply, answer = std::move(answer)]() mutable { reply(answer()); });
  }
  // The same for changes to election.db: the reply waits until the change is on disk.
  template <class Response, class F>
  void ChangeOnLoop(const admin::Reply<Response>& reply, F change) {
    OnLoopLater(reply, [this, reply, change = std::move(change)]() mutable {
      absl::StatusOr<Response> response = change();
      if (!response.ok()) {
        reply(std::move(response));
        return;
      }
      AfterStored([reply, response = std::move(response)](const absl::Status& stored) {
        reply(stored.ok() ? response : stored);
      });
    });
  }
  void AfterStored(std::function<void(const absl::Status&)> done);

  ClusterDeps deps_;
  const Self self_;
  Events events_;
  GossipRing ring_;
  std::string advertised_ip_;

  // Open makes these in this order. No part sees them before all exist.
  std::unique_ptr<failover::Failover> failover_;
  std::unique_ptr<streams::Links> links_;
  std::unique_ptr<sync::PolicySync> sync_;
  std::unique_ptr<streams::ControlServer> server_;
  std::unique_ptr<gossip::Gossip> gossip_;
  std::unique_ptr<roster::Roster> roster_;
  std::unique_ptr<Parts> parts_;

  uv::Timer second_;
  int seconds_ = 0;
  StreamCounts stream_counts_;
  bool has_lost_stream_ = false;  // since the former peers were last forgotten
};

}  // namespace aurora::cluster
