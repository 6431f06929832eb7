// ClusterImpl: the implementation of Cluster. It opens the components, passes the events of the peer streams and of the
// clock to the parts, and moves admin calls to the control loop. Each part uses only those that are declared before it.
// Internal to controlplane/cluster/node; the interface is cluster.h.
// Thread: the control loop's. Errors: cluster.h.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "controlplane/cluster/node/causes.h"
#include "controlplane/cluster/node/cluster.h"
#include "controlplane/cluster/node/context.h"
#include "controlplane/cluster/node/failover.h"
#include "controlplane/cluster/node/failover_status.h"
#include "controlplane/cluster/node/gossip_keys.h"
#include "controlplane/cluster/node/gossip_news.h"
#include "controlplane/cluster/node/joining.h"
#include "controlplane/cluster/node/limits.h"
#include "controlplane/cluster/node/metrics.h"
#include "controlplane/cluster/node/questions.h"
#include "controlplane/cluster/node/reach.h"
#include "controlplane/cluster/node/region_driver.h"
#include "controlplane/cluster/node/role.h"
#include "controlplane/cluster/node/roster_driver.h"
#include "controlplane/cluster/node/rotation.h"
#include "controlplane/cluster/node/stand_in_driver.h"
#include "controlplane/cluster/node/status_report.h"
#include "shared/uv/timer.h"

namespace aurora::cluster {

class ClusterImpl final : public Cluster {
 public:
  explicit ClusterImpl(ClusterDeps deps);
  ~ClusterImpl() override;

  absl::Status Open();

  void Leave(std::function<void()> done) override;
  void StepDown(std::function<void()> done) override;
  bool MayStop() override;
  bool AwaitsLeaves() override { return role_.AwaitsStoppingLeaves(); }
  std::vector<std::string> NodesWithOtherKeys() const override;
  std::string SyncProblem() const override { return node_.sync->Problem(); }
  std::string ClusterId() const override { return node_.roster->cluster_id(); }
  std::vector<crypto::Secret> GossipKeyring() const override { return node_.ring.Keys(); }
  std::shared_ptr<metrics::Source> metrics() override { return metrics_; }
  void OnHead(uint64_t head, uint64_t urgent) override { node_.sync->OnHead(head, urgent); }
  void Report(replication::RowRef row, Duration timeout, std::function<void(v1::Propagation)> done) override {
    questions_.ReportRow(std::move(row), timeout, std::move(done));
  }

  void Status(admin::Reply<v1::GetClusterStatusResponse> reply) override;
  void Nodes(admin::Reply<v1::ListNodesResponse> reply) override;
  void LiveNodes(admin::Reply<std::vector<std::string>> reply) override;
  void Restored() override { node_.sync->Restored(); }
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
  bool IsLeaf() const override { return role_.leaf(); }
  fields::MemberVersions OlderMembers() const override { return role_.OlderMembers(); }
  std::vector<std::string> MembersWithoutCapacity() const override { return role_.MembersWithoutCapacity(); }
  void CallHub(const std::string& call, admin::Reply<std::string> reply) override;
  void SetAnswerer(admin::PeerAnswerer answerer) override { questions_.AnswerWith(std::move(answerer)); }
  void Remove(const std::string& actor, const std::string& node_id,
              admin::Reply<v1::RemoveNodeResponse> reply) override;
  void Keys(admin::Reply<v1::ListGossipKeysResponse> reply) override;
  void InstallKey(const std::string& actor, const std::string& key_base64,
                  admin::Reply<v1::InstallGossipKeyResponse> reply) override;
  void UseKey(const std::string& actor, const std::string& fingerprint,
              admin::Reply<v1::UseGossipKeyResponse> reply) override;
  void RemoveKey(const std::string& actor, const std::string& fingerprint,
                 admin::Reply<v1::RemoveGossipKeyResponse> reply) override;
  void CreateToken(const std::string& actor, const v1::CreateJoinTokenRequest& request,
                   admin::Reply<v1::CreateJoinTokenResponse> reply) override;
  void Tokens(admin::Reply<v1::ListJoinTokensResponse> reply) override;
  void RevokeToken(const std::string& actor, const std::string& id,
                   admin::Reply<v1::RevokeJoinTokenResponse> reply) override;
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
  // Streams of each kind. The roster has the exact limits; the rest is for streams that are not accepted yet.
  static constexpr size_t kPeersMax = hubs::kMeshMax + hubs::kLeavesPerHubMax + 32;

  // cluster.cc
  absl::Status OpenLinks();
  absl::Status OpenGossip();
  std::unique_ptr<failover::Failover> MakeFailover();
  std::string PeerAddr() const;
  void OnSecond();
  void Publish();
  // Tells the data plane where requests go while it has not caught up.
  void TellNearest(const roster::ClusterView& view);

  // streams.cc
  streams::LinksCallbacks LinkCallbacks();
  std::unique_ptr<sync::PolicySync> MakeSync(std::shared_ptr<const streams::ControlTls> tls);
  void ForgetFormerPeers();

  // answers.cc
  void Ask(Group group, const std::string& node_id, const std::string& method, const std::string& request,
           Duration within, absl::AnyInvocable<void(admin::PeerAnswers)> done);
  // Runs `task`, which must call `reply`, on the control loop. Replies Unavailable if the loop takes no more work.
  template <class Response, class F>
  void OnLoopLater(const admin::Reply<Response>& reply, F task) {
    if (!node_.deps.mailbox->Post(std::move(task))) {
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

  NodeContext node_;
  HubRole role_{node_, [this] { limits_.TellLimits(); }};
  RosterDriver roster_driver_{node_, role_};
  LimitsLink limits_{node_, role_, roster_driver_};
  Yielding yielding_{node_, role_};
  Causes causes_{node_, role_, yielding_};
  GossipWatch gossip_watch_{node_, role_, roster_driver_, limits_, causes_};
  GossipKeys keys_{node_, role_, roster_driver_};
  JoinAuth join_auth_{node_, role_};
  StandInDriver stand_in_{node_, role_};
  ReachLink reach_{node_, role_, stand_in_};
  RegionDriver regions_{node_};
  Questions questions_{node_, role_, *this};
  Rotation rotation_{node_, role_, roster_driver_, questions_};
  FailoverReport failover_report_{node_, role_};
  FailoverCommands commands_{node_, role_, roster_driver_, questions_, failover_report_};
  StatusReport status_{node_, role_, gossip_watch_, join_auth_, questions_, failover_report_};

  std::shared_ptr<ClusterMetrics> metrics_ = std::make_shared<ClusterMetrics>();
  uv::Timer second_;
  int seconds_ = 0;
  std::string advertised_ip_;
  rolepage::Leader nearest_;  // as last written to the role page
  uint64_t heartbeats_in_ = 0;
  uint64_t links_up_ = 0;
  uint64_t links_down_ = 0;  // since ForgetFormerPeers last ran
  std::map<std::string, double> synced_at_;  // by uid, Unix seconds
  uint64_t refusals_ = 0;
};

}  // namespace aurora::cluster
