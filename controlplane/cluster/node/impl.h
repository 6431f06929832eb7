// ClusterImpl: the implementation of Cluster. Internal to controlplane/cluster/node; the interface is cluster.h.
// cluster.cc opens the parts and drives the roster and seeds; gossip_news.cc gossip; streams.cc the peer streams;
// limits.cc the frames about limits; gossip_keys.cc the keyring; joining.cc who may join; answers.cc the admin API;
// failover.cc and failover_status.cc the election; role.cc hub or leaf; leaves.cc a hub's leaves; questions.cc calls
// between nodes.
// Thread: the control loop's. Errors: cluster.h.
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "controlplane/cluster/node/cluster.h"
#include "controlplane/cluster/hubs/directory.h"
#include "controlplane/cluster/hubs/role.h"
#include "controlplane/cluster/hubs/uplinks.h"
#include "controlplane/cluster/node/gossip_ring.h"
#include "controlplane/cluster/node/leaf_codec.h"
#include "controlplane/cluster/node/leaf_waits.h"
#include "controlplane/cluster/node/router.h"
#include "controlplane/cluster/node/metrics.h"
#include "controlplane/cluster/failover/command_relay.h"
#include "controlplane/cluster/failover/failover.h"
#include "controlplane/gossip/driver/gossip.h"
#include "controlplane/cluster/join_auth/tokens.h"
#include "controlplane/cluster/node/relay.h"
#include "controlplane/cluster/node_db/election_db.h"
#include "controlplane/gossip/swim/meta.h"
#include "controlplane/cluster/transport/links.h"
#include "controlplane/cluster/transport/server.h"
#include "controlplane/cluster/policy_sync/policy_sync.h"
#include "shared/uv/resolver.h"
#include "shared/uv/timer.h"

namespace aurora::v1 {
class GossipKeyChange;
class JoinToken;
}  // namespace aurora::v1

namespace aurora::cluster {

class ClusterImpl final : public Cluster {
 public:
  explicit ClusterImpl(ClusterDeps deps);
  ~ClusterImpl() override;

  absl::Status Open();

  void Leave(std::function<void()> done) override;
  void StepDown(std::function<void()> done) override;
  bool MayStop() override;
  bool AwaitsLeaves() override;
  std::string SyncProblem() const override { return sync_->Problem(); }
  std::shared_ptr<metrics::Source> metrics() override { return metrics_; }
  void OnHead(uint64_t head, uint64_t urgent) override { sync_->OnHead(head, urgent); }
  void Report(replication::RowRef row, Duration timeout, std::function<void(v1::Propagation)> done) override;

  void Status(ClusterReply<v1::GetClusterStatusResponse> reply) override;
  void Nodes(ClusterReply<v1::ListNodesResponse> reply) override;
  void LiveNodes(ClusterReply<std::vector<std::string>> reply) override;
  void Restored() override { sync_->Restored(); }
  void SyncStatus(ClusterReply<v1::GetSyncStatusResponse> reply) override;
  void VerifySync(bool repair, Duration timeout, ClusterReply<v1::VerifySyncResponse> reply) override;
  void AskPeers(const std::string& node_id, const std::string& method, const std::string& request, Duration within,
                absl::AnyInvocable<void(admin::PeerAnswers)> done) override {
    Ask(Group::kAll, node_id, method, request, within, std::move(done));
  }
  void AskGroup(Group group, const std::string& method, const std::string& request, Duration within,
                absl::AnyInvocable<void(admin::PeerAnswers)> done) override {
    Ask(group, "", method, request, within, std::move(done));
  }
  bool IsLeaf() const override { return leaf_; }
  std::vector<std::string> OlderMembers() const override;
  void CallHub(const std::string& call, ClusterReply<std::string> reply) override;
  void SetAnswerer(admin::PeerAnswerer answerer) override;
  void Remove(const std::string& actor, const std::string& node_id,
              ClusterReply<v1::RemoveNodeResponse> reply) override;
  void Keys(ClusterReply<v1::ListGossipKeysResponse> reply) override;
  void InstallKey(const std::string& actor, const std::string& key_base64,
                  ClusterReply<v1::InstallGossipKeyResponse> reply) override;
  void UseKey(const std::string& actor, const std::string& fingerprint,
              ClusterReply<v1::UseGossipKeyResponse> reply) override;
  void RemoveKey(const std::string& actor, const std::string& fingerprint,
                 ClusterReply<v1::RemoveGossipKeyResponse> reply) override;
  void CreateToken(const std::string& actor, const v1::CreateJoinTokenRequest& request,
                   ClusterReply<v1::CreateJoinTokenResponse> reply) override;
  void Tokens(ClusterReply<v1::ListJoinTokensResponse> reply) override;
  void RevokeToken(const std::string& actor, const std::string& id,
                   ClusterReply<v1::RevokeJoinTokenResponse> reply) override;
  void FailoverStatus(ClusterReply<v1::GetFailoverStatusResponse> reply) override;
  void Transfer(const std::string& actor, const v1::TransferLeadershipRequest& request,
                ClusterReply<v1::TransferLeadershipResponse> reply) override;
  void Drain(const std::string& actor, const std::string& node_id, ClusterReply<v1::DrainNodeResponse> reply) override;
  void Undrain(const std::string& actor, const std::string& node_id,
               ClusterReply<v1::UndrainNodeResponse> reply) override;
  void AddVoters(const std::string& actor, const v1::AddVotersRequest& request,
                 ClusterReply<v1::AddVotersResponse> reply) override;
  void RemoveVoters(const std::string& actor, const v1::RemoveVotersRequest& request,
                    ClusterReply<v1::RemoveVotersResponse> reply) override;
  void UnsafeRecover(const std::string& actor, const v1::UnsafeRecoverRequest& request,
                     ClusterReply<v1::UnsafeRecoverResponse> reply) override;

 private:
  // Streams of each kind. The roster has the exact limits; the rest is for streams that are not accepted yet.
  static constexpr size_t kPeersMax = hubs::kMeshMax + hubs::kLeavesPerHubMax + 32;

  // A switchover that an operator has started.
  struct Switch {
    election::Uid from;
    std::string target;  // a node id; empty: any other node
    Instant began;
    Instant until;
    std::shared_ptr<ClusterReply<v1::TransferLeadershipResponse>> reply;
  };

  // A change of the voters that the leader has made. This node answers once it knows of it too.
  struct VoterChange {
    bool add = false;
    std::vector<std::string> pair;
    Instant until;
    std::function<void()> answer;
  };

  // cluster.cc
  absl::Status OpenLinks();
  absl::Status OpenGossip();
  void OpenRoster(uint16_t sync_port);
  roster::NodeInfo SelfInfo() const;
  streams::LinksCallbacks LinkCallbacks();
  // Calls the roster and carries out its outbox. A call made meanwhile is carried out afterwards.
  template <class F>
  void Step(F&& call) {
    roster::Outbox out;
    std::forward<F>(call)(uv::Loop::Now(), WallMs(), out);
    Enqueue(std::move(out));
  }
  void Enqueue(roster::Outbox out);
  void Carry(roster::Outbox& out);
  void TellAs(std::string_view severity, std::string_view type, const std::string& text);
  void Tell(bool warning, std::string_view type, const std::string& text) {
    TellAs(warning ? "warning" : "info", type, text);
  }
  std::unique_ptr<sync::PolicySync> MakeSync(std::shared_ptr<const streams::ControlTls> tls);
  // Passes on the members that count for wait=all: all that have not left.
  void TellLocal();
  void TellSync();
  void ForgetFormerPeers();
  membership::NodeMeta GossipMeta() const;
  void LookAtSeed();
  void OnFoundingStored(bool ok);
  void OnSecond();
  void Publish();
  void Arm();
  static int64_t WallMs();
  static bool IsWildcard(const std::string& host);

  // gossip_news.cc
  gossip::GossipCallbacks GossipHooks();
  void OnGossipEvents(std::span<const membership::Event> events);
  void SyncMembers();
  void MeetInGossip(const std::string& node_id, const std::string& gossip_addr);

  // role.cc
  std::string RolePath() const;
  void LoadRole();
  void StoreRole();
  Duration LeafTimeout() const { return leaf_ ? settings_.leaf_timeout : Duration(); }
  membership::Placement Placement() const;
  size_t EnoughHubs() const;
  void PublishMeta();
  void ReadNodes(const gossip::MemberList& members);
  bool ReviewRole();
  void ChangeRole();
  std::vector<std::string> LinkedUids() const;
  std::vector<const streams::PeerState*> CaughtUpHubs() const;
  const hubs::Node* LegacyMember() const;
  bool MayAttachTo(const std::string& uid) const;
  void ReviewUplinks();
  void FollowLeader();
  bool AwaitsSuccessor() const;
  std::string LeafProblem() const;

  // voter_promotion.cc
  static constexpr std::string_view kPromoteQuestion = "Promote";
  bool IsFixedLeaf(const std::string& node_id) const;
  bool RequestPromotion(const std::string& node_id);
  void PromoteVoters();
  void SendVoterChange(const v1::FailoverCommand& command, Instant retry_until,
                       const std::function<void(const absl::Status&)>& done);
  void RetryVoterChanges();

  // leaves.cc
  static bool IsLeafPeer(const streams::PeerState& peer);
  void TellAttached();
  void SendAttached(const std::string& uid);
  void OnReplicateStream(const std::string& uid, bool up);
  void OnReplicateFrame(const std::string& uid, const v1::ReplicateFrame& frame);
  void ReviewLeaves();
  roster::ClusterView ViewWithLeaves() const;

  // questions.cc
  static constexpr std::string_view kNodesQuestion = "Nodes";
  static constexpr std::string_view kStatusQuestion = "Status";
  void OpenQuestions();
  std::optional<sync::SyncVerify::Other> NextHop(const std::string& node_id) const;
  std::vector<std::string> RoutedNodes(Group group, const std::string& node_id) const;
  void Ask(Group group, const std::string& node_id, const std::string& method, const std::string& request,
           Duration within, absl::AnyInvocable<void(admin::PeerAnswers)> done);
  void AskOwnHub(const std::string& method, const std::string& request, Duration within,
                 sync::PeerQuestions::Respond done);
  void OnRoutedQuestion(const std::string& method, const std::string& request, sync::PeerQuestions::Respond respond);
  void OnLeafCall(const std::string& request, sync::PeerQuestions::Respond respond);
  void OnRowQuestion(bool own_leaves, const std::string& request, sync::PeerQuestions::Respond respond);
  void ReportThroughHub(const replication::RowRef& row, Instant until, v1::Propagation own,
                        const std::function<void(v1::Propagation)>& done);

  // answers.cc
  v1::GetClusterStatusResponse OwnStatus() const;
  v1::ListNodesResponse OwnNodes() const;

  // limits.cc
  std::vector<limits::Member> HubsForLimits() const;
  absl::Status OpenLimits();
  void TellLimits();

  // gossip_keys.cc
  // An operator's change: applies it here, stores it and sends it to everyone.
  void ChangeRing(const RingChange& change, const std::string& actor);
  void ApplyRing();
  std::function<absl::Status(identity::ElectionDb&)> RingWrite() const;
  void SendRing(std::string_view uid);
  bool ToFrame(const RingChange& change, v1::ControlFrame* frame) const;
  void OnKeyChange(const streams::PeerState& from, const v1::GossipKeyChange& change);
  v1::GossipKeyInfo KeyInfo(const std::string& fingerprint) const;

  // joining.cc
  void OpenJoining();
  // True if a new node has to prove that it shares a secret with this one.
  bool Guarded() const;
  streams::JoinSecrets Secrets() const;
  // The peer's Hello with what it has proved.
  roster::PeerHello HelloOf(const v1::Hello& hello, const joining::Introduction& introduction) const;
  std::string WhyUnproven(const v1::Hello& hello, const joining::Introduction& introduction) const;
  void OnJoined(const streams::PeerState& peer);
  void SendToken(const streams::PeerState& peer, const joining::Token& token);
  // Stores the tokens and sends this one to every member.
  void TellToken(const std::string& id);
  std::function<absl::Status(identity::ElectionDb&)> TokensWrite() const;
  void OnToken(const streams::PeerState& from, const v1::JoinToken& told);
  void MakeMembersKey();
  void KeepMembersKey();
  std::vector<std::string> JoinWarnings() const;
  void OnGossipRefused(const gossip::PeerRefused& refused);
  void OnDroppingSeeds(const std::vector<std::string>& seeds);

  // failover.cc
  // True if leadership has a meaning in this node's mode.
  bool Leads() const;
  // True if only one node at a time serves requests.
  bool Exclusive() const;
  std::unique_ptr<failover::Failover> MakeFailover();
  std::string PeerAddr() const;
  void BeginFailover();
  void TellFailover(const roster::ClusterView& view);
  // Tells the data plane where requests go while it has not caught up.
  void TellNearest(const roster::ClusterView& view);
  std::string RoleNow() const;
  v1::Heartbeat ToFrame() const;
  absl::Status Execute(const v1::FailoverCommand& command);
  void Note(const v1::FailoverCommand& command, const absl::Status& status);
  void OnCommand(const streams::PeerState& from, const v1::FailoverCommand& command);
  void Command(const election::Uid& to, v1::FailoverCommand command, failover::CommandRelay::Done done);
  absl::StatusOr<election::Uid> LeaderToAsk() const;
  absl::StatusOr<election::Uid> UidOf(const std::string& node_id) const;
  std::string NodeIdOf(const election::Uid& uid) const;
  void AnswerOperators();
  void LookAtSwitches();
  void LookAtVoterChanges();
  template <class Response>
  void DrainOrNot(bool drain, const std::string& actor, const std::string& node_id, ClusterReply<Response> reply);
  template <class Response>
  void ChangeVoters(bool add, const std::string& actor, const std::vector<std::string>& pair,
                    ClusterReply<Response> reply);

  // failover_status.cc
  size_t VotersReached(const election::Config& config) const;
  void AddVotersTo(const failover::FailoverView& view, google::protobuf::RepeatedPtrField<v1::Voter>* out) const;
  std::vector<std::string> FailoverReasons(const failover::FailoverView& view) const;
  // Distinct over all regions. A node that names only its region is in a zone of that name.
  static std::string ZoneIn(const std::string& region, const std::string& zone) {
    return zone.empty() || region.empty() ? region + zone : region + "/" + zone;
  }
  // Zones whose loss would stop the cluster, each with what to do.
  std::vector<std::string> ZoneWarnings(const failover::FailoverView& view) const;
  std::string ClusterState(const failover::FailoverView& view, const std::string& otherwise) const;
  void AddFailoverTo(v1::GetClusterStatusResponse* out) const;
  void AddFailoverTo(const roster::NodeView& node, const failover::FailoverView& view, v1::ClusterNode* out) const;

  // Runs `ask` on the control loop and passes it the reply function. Replies Unavailable if the loop takes no more
  // work.
  template <class Response, class F>
  void OnLoopLater(ClusterReply<Response> reply, F ask) {
    auto shared = std::make_shared<ClusterReply<Response>>(std::move(reply));
    if (!deps_.mailbox->Post([shared, ask = std::move(ask)]() mutable { ask(shared); })) {
      (*shared)(Unavailable("the control loop is stopping or overloaded; try again"));
    }
  }
  // The same for questions that are answered at once.
  template <class Response, class F>
  void OnLoop(ClusterReply<Response> reply, F answer) {
    OnLoopLater(std::move(reply), [answer = std::move(answer)](const auto& shared) mutable { (*shared)(answer()); });
  }
  // The same for changes to election.db: the reply waits until the change is on disk.
  template <class Response, class F>
  void ChangeOnLoop(ClusterReply<Response> reply, F change) {
    OnLoopLater(std::move(reply), [this, change = std::move(change)](const auto& shared) mutable {
      absl::StatusOr<Response> response = change();
      if (!response.ok()) {
        (*shared)(std::move(response));
        return;
      }
      AfterStored([shared, response = std::move(response)](const absl::Status& stored) {
        (*shared)(stored.ok() ? response : stored);
      });
    });
  }
  void AfterStored(std::function<void(const absl::Status&)> done);

  ClusterDeps deps_;
  const config::Cluster& settings_;
  GossipRing ring_;
  std::vector<joining::JoinKey> configured_keys_;  // by which nodes may prove that they belong together
  std::string own_token_;                          // id of this node's join token; empty: it has none
  joining::TokenBook tokens_;
  std::shared_ptr<ClusterMetrics> metrics_ = std::make_shared<ClusterMetrics>();
  uv::Timer tick_;
  uv::Timer second_;
  uv::Resolver resolver_;
  uint64_t seed_question_ = 0;
  int seconds_ = 0;
  std::unique_ptr<roster::Roster> roster_;
  std::unique_ptr<failover::Failover> failover_;
  std::vector<election::Member> failover_members_;  // as last passed to the election
  failover::CommandRelay relay_{
      [this](std::string_view uid, const v1::ControlFrame& frame) { return links_->Send(uid, frame); }};
  std::vector<Switch> switches_;
  std::vector<VoterChange> voter_changes_;
  std::vector<std::function<void()>> voter_retries_;  // they wait for the promotion of leaves
  bool promotion_requested_ = false;                  // of this leaf, by a hub
  rolepage::Leader nearest_;  // as last written to the role page
  std::unique_ptr<streams::Links> links_;
  std::unique_ptr<limits::LimitsRelay> limits_;
  std::set<std::string> uncounted_;  // uids of peers whose version does not count limits together with others
  std::unique_ptr<sync::PolicySync> sync_;
  std::unique_ptr<streams::ControlServer> server_;
  std::unique_ptr<gossip::Gossip> gossip_;
  std::string advertised_ip_;
  std::string sync_ip_;
  // The result of a founding write, kept here in case the mailbox was full when its answer came.
  static constexpr int kNoAnswer = 0;
  static constexpr int kStored = 1;
  static constexpr int kNotStored = 2;
  std::shared_ptr<std::atomic<int>> late_answer_ = std::make_shared<std::atomic<int>>(kNoAnswer);
  std::set<std::string> seen_in_gossip_;
  std::vector<std::string> seed_troubles_;  // a sentence for each seed that drops the exchange
  std::deque<roster::Outbox> outboxes_;
  bool carrying_ = false;
  bool leaving_ = false;
  uint64_t heartbeats_in_ = 0;
  uint64_t links_up_ = 0;
  uint64_t links_down_ = 0;  // since ForgetFormerPeers last ran
  std::map<std::string, double> synced_at_;  // by uid, Unix seconds
  uint64_t refusals_ = 0;

  // Hubs and leaves.
  const int64_t started_ms_ = WallMs();
  std::atomic<bool> leaf_{false};  // written on the loop
  bool stopping_ = false;
  Instant stopping_since_;
  std::set<std::string> stopping_leaves_;  // uids; gossip forgets a leaf before the directory does
  Instant change_at_ = Instant::Never();  // set once a change of the role is decided
  bool changing_role_ = false;  // the roster has not been told the members for the new role yet
  StoredRole stored_role_;
  std::string meta_;                                          // as last given to gossip
  std::vector<hubs::Node> nodes_ = std::vector<hubs::Node>(1);  // the live nodes by gossip, this one first
  mutable std::mutex older_mutex_;
  std::vector<std::string> older_members_;  // of nodes_; guarded by older_mutex_
  hubs::Role role_{EnoughHubs()};
  hubs::Uplinks uplinks_;
  std::vector<streams::Target> hubs_;  // of a leaf: the hubs that it dials, the preferred one first
  hubs::Directory directory_;          // empty on a leaf
  std::vector<hubs::Leaf> attached_;   // as last sent to the other hubs
  admin::PeerAnswerer answerer_;
  std::unique_ptr<Router> router_;
  std::unique_ptr<LeafWaits> leaf_waits_;
};

}  // namespace aurora::cluster
