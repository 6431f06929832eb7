// ClusterImpl: the implementation of Cluster. Internal to controlplane/cluster/node; the interface is cluster.h.
// cluster.cc opens the parts and drives the roster, gossip and seeds; streams.cc the peer streams; limits.cc the frames
// about limits; gossip_keys.cc the keyring; joining.cc who may join; answers.cc the admin API; failover.cc and
// failover_status.cc the election.
// Thread: the control loop's. Errors: cluster.h.
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "controlplane/cluster/node/cluster.h"
#include "controlplane/cluster/node/gossip_ring.h"
#include "controlplane/cluster/node/metrics.h"
#include "controlplane/cluster/failover/command_relay.h"
#include "controlplane/cluster/failover/failover.h"
#include "controlplane/gossip/driver/gossip.h"
#include "controlplane/cluster/join_auth/tokens.h"
#include "controlplane/cluster/node/relay.h"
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
  std::string SyncProblem() const override { return sync_->Problem(); }
  std::shared_ptr<metrics::Source> metrics() override { return metrics_; }
  void OnHead(uint64_t head, uint64_t urgent) override { sync_->OnHead(head, urgent); }
  void Report(replication::RowRef row, Duration timeout, std::function<void(v1::Propagation)> done) override {
    sync_->Report(std::move(row), timeout, std::move(done));
  }

  void Status(ClusterReply<v1::GetClusterStatusResponse> reply) override;
  void Nodes(ClusterReply<v1::ListNodesResponse> reply) override;
  void Restored() override { sync_->Restored(); }
  void SyncStatus(ClusterReply<v1::GetSyncStatusResponse> reply) override;
  void VerifySync(bool repair, Duration timeout, ClusterReply<v1::VerifySyncResponse> reply) override;
  void AskPeers(const std::string& node_id, const std::string& method, const std::string& request, Duration within,
                absl::AnyInvocable<void(admin::PeerAnswers)> done) override;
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
  gossip::GossipCallbacks GossipHooks();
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
  void OnGossipEvents(std::span<const membership::Event> events);
  void SyncMembers();
  std::unique_ptr<sync::PolicySync> MakeSync(std::shared_ptr<const streams::ControlTls> tls);
  // Passes on the members that count for wait=all: all that have not left.
  void TellLocal();
  void TellSync();
  void MeetInGossip(const roster::NodeInfo& peer);
  membership::NodeMeta GossipMeta() const;
  void LookAtSeed();
  void OnFoundingStored(bool ok);
  void OnSecond();
  void Publish();
  void Arm();
  static int64_t WallMs();
  static bool IsWildcard(const std::string& host);

  // limits.cc
  absl::Status OpenLimits();
  void TellLimits();

  // gossip_keys.cc
  // An operator's change: applies it here, stores it and sends it to everyone.
  void ChangeRing(const RingChange& change, const std::string& actor);
  void ApplyRing();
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
  std::map<std::string, double> synced_at_;  // by uid, Unix seconds
  uint64_t refusals_ = 0;
};

}  // namespace aurora::cluster
