#include "controlplane/cluster/node/cluster.h"

#include <algorithm>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/node/impl.h"
#include "controlplane/gossip/driver/config.h"
#include "controlplane/gossip/swim/meta.h"
#include "controlplane/gossip/wire/address.h"
#include "controlplane/policy/store/store.h"
#include "shared/crypto/random.h"

namespace aurora::cluster {
namespace {

constexpr Duration kSecond = Duration::Seconds(1);
constexpr int kMembersEverySeconds = 10;
// Gossip contacts the address of a dead node for as long as it remembers it. After that, the bucket heals a partition.
constexpr Duration kDeadMemoryWithBucket = Duration::Seconds(120);

}  // namespace

absl::StatusOr<std::unique_ptr<Cluster>> Cluster::Open(ClusterDeps deps) {
  auto cluster = std::make_unique<ClusterImpl>(std::move(deps));
  AURORA_RETURN_IF_ERROR(cluster->Open());
  return cluster;
}

ClusterImpl::ClusterImpl(ClusterDeps deps)
    : deps_(std::move(deps)),
      self_{.config = *deps_.config,
            .uid = deps_.node_uid,
            .first_cluster_id = deps_.cluster_id,
            .version = deps_.version,
            .epoch = deps_.epoch},
      events_(*deps_.store),
      ring_(self_.settings.gossip_keys, StoredRing(deps_.stored.gossip_keys)),
      second_(*deps_.loop, [this] { OnSecond(); }) {}

// Destroys first the components that call back into this object.
ClusterImpl::~ClusterImpl() {
  if (parts_ != nullptr) {
    parts_->limits.Close();
  }
  server_.reset();
  gossip_.reset();
  sync_.reset();
  failover_.reset();
  links_.reset();
}

absl::Status ClusterImpl::Open() {
  AURORA_ASSIGN_OR_RETURN(advertised_ip_, ChooseAdvertisedIp(self_.config));

  StoredRole stored_role = LoadRole(self_);
  const bool leaf = StartsAsLeaf(self_, stored_role);
  std::optional<identity::ClusterSwitch> completed_switch = identity::CompletedSwitch(self_.config.storage.state_dir);
  const bool has_yielded = completed_switch.has_value();
  std::string awaited_cluster;
  if (self_.first_cluster_id.empty()) {
    awaited_cluster = has_yielded ? completed_switch->cluster_id : deps_.cluster_of_bucket;
  }

  // The components call back only from the loop, which does not run before the parts exist.
  failover_ = MakeFailover();
  AURORA_RETURN_IF_ERROR(OpenLinks());
  AURORA_RETURN_IF_ERROR(OpenGossip(leaf, awaited_cluster));
  config::HostPort sync;
  sync.host = IsWildcard(self_.settings.sync_bind_addr) ? advertised_ip_ : self_.settings.sync_bind_addr;
  sync.port = server_->port();
  roster_ = MakeRoster(self_, {.gossip_addr = gossipwire::FormatAddress(gossip_->address()),
                               .sync_addr = sync.ToString(),
                               .leaf = leaf,
                               .awaited_cluster = awaited_cluster,
                               .has_yielded = has_yielded,
                               .founding = deps_.stored.founding,
                               .stored = std::move(deps_.stored.roster)});

  parts_ = std::make_unique<Parts>(*this, std::move(stored_role), std::move(completed_switch));
  return Start();
}

absl::Status ClusterImpl::Start() {
  HandleCalls();
  links_->SetTargets({});
  parts_->heartbeat.Send();
  AURORA_RETURN_IF_ERROR(parts_->limits.OpenLimits());

  parts_->role.FollowLeader();
  parts_->gossip_watch.MeetStoredNodes();
  parts_->traffic.regions().Start();
  second_.StartRepeating(kSecond);
  OnSecond();
  parts_->traffic.rotation().Start();
  parts_->roster_driver.Arm();
  return absl::OkStatus();
}

absl::Status ClusterImpl::OpenLinks() {
  AURORA_ASSIGN_OR_RETURN(auto tls, streams::ControlTls::Load(self_.settings.tls));
  streams::LinksOptions options;
  options.mesh.node_id = self_.settings.node_id;
  options.mesh.uid = deps_.node_uid;
  options.mesh.peers_max = kPeersMax;
  options.mesh.inbound_max = kPeersMax;
  options.seed = crypto::RandomU64();
  options.heartbeat_interval = self_.settings.heartbeat_interval;
  options.tls = tls;
  links_ = std::make_unique<streams::Links>(*deps_.loop, std::move(options), LinkCallbacks());
  config::HostPort listen;
  listen.host = self_.settings.sync_bind_addr;
  listen.port = self_.settings.sync_bind_port;
  sync_ = MakeSync(tls);
  AURORA_ASSIGN_OR_RETURN(server_, streams::ControlServer::Open({listen, tls, kPeersMax}, *links_, &sync_->acceptor()));
  return absl::OkStatus();
}

absl::Status ClusterImpl::OpenGossip(bool leaf, const std::string& awaited_cluster) {
  gossip::GossipOptions options = gossip::GossipOptionsFrom(
      self_.settings, FirstGossipMeta(self_, leaf, server_->port()), deps_.stored.incarnation);
  options.advertise_addr = advertised_ip_;
  options.keys = ring_.Keys();
  options.repeated_events = true;
  if (self_.HasBucket()) {
    options.core.dead_memory = kDeadMemoryWithBucket;
  }
  if (!awaited_cluster.empty()) {
    options.core.cluster_id = awaited_cluster;
  }
  AURORA_ASSIGN_OR_RETURN(gossip_, gossip::Gossip::Start(*deps_.mailbox, std::move(options), GossipCallbacks()));
  return absl::OkStatus();
}

void ClusterImpl::OnSecond() {
  ++seconds_;
  parts_->roster_driver.TakeLateResult();
  parts_->roster_driver.TellLocal();
  parts_->roster_driver.TellSync();
  parts_->limits.TellLimits();
  failover_->OnSecond();
  parts_->traffic.stand_in().ReviewMembers();
  parts_->failover_report.LogRisksOnce();
  parts_->traffic.reach().Review();
  failover_->SetPenalty(static_cast<uint32_t>(std::max(0, gossip_->Stats().health)));
  parts_->commands.relay().OnSecond(uv::Loop::Now());
  parts_->join_auth.KeepMembersKey(seconds_);
  parts_->commands.PromoteVoters();
  parts_->commands.RetryCommands();
  parts_->commands.AnswerOperators();
  parts_->gossip_watch.LookAtSeed();
  parts_->gossip_watch.SearchSeeds();
  parts_->contacts.Review();
  if (seconds_ % kMembersEverySeconds == 0 && std::exchange(has_lost_stream_, false)) {
    parts_->roster_driver.ForgetFormerPeers();
  }
  // The roster of a new node bootstraps unless it is reminded of the leaves that gossip sees.
  if (parts_->role.ReviewRole() || seconds_ % kMembersEverySeconds == 0 || roster_->cluster_id().empty()) {
    parts_->gossip_watch.SyncMembers();
  } else {
    parts_->role.ReviewLeaves();
    parts_->role.ReviewUplinks();
  }
  parts_->role.TellAttached();
  parts_->role.StoreRole();

  const roster::ClusterView view = parts_->role.ViewWithLeaves();
  parts_->former.Review(view);
  parts_->new_cluster.Review(view);
  parts_->notices.Review(view);
  parts_->address.Review();
  parts_->causes.Review(view);

  parts_->heartbeat.SendNewFindings();
  parts_->heartbeat.SendToLeaves();
  parts_->traffic.ReviewNearest();
  parts_->metrics.Publish(stream_counts_);
}

void ClusterImpl::Leave(std::function<void()> done) {
  parts_->role.BeginLeave();
  parts_->roster_driver.Stop();
  second_.Stop();
  parts_->questions.Stop();
  parts_->contacts.Stop();
  parts_->leaving.Leave(std::move(done));
}

std::unique_ptr<failover::Failover> ClusterImpl::MakeFailover() {
  const bool lan = self_.settings.election_profile == config::ElectionProfile::kLan;
  failover::FailoverDeps deps;
  deps.loop = deps_.loop;
  deps.mailbox = deps_.mailbox;
  deps.election = deps_.election;
  deps.page = deps_.page;
  deps.settings.uid = deps_.node_uid;
  deps.settings.node_id = self_.settings.node_id;
  deps.settings.region = self_.settings.region;
  deps.settings.zone = roster::ZoneIn(self_.settings.region, self_.settings.zone);
  deps.settings.kind = self_.IsWitness() ? election::Kind::kWitness : election::Kind::kNode;
  deps.settings.priority = self_.settings.priority;
  deps.settings.voter_timeout = self_.settings.voter_timeout;
  deps.settings.timers = lan ? election::LanTimers() : election::AggressiveTimers();
  deps.peer_addr = PeerAddr();
  deps.tells = self_.Leads();
  deps.gates = self_.Exclusive();
  deps.seed = crypto::RandomU64();
  deps.send = [this](const election::Uid& uid, const v1::ControlFrame& frame) { links_->Send(uid, frame); };
  deps.node_id_of = [this](const election::Uid& uid) {
    const streams::PeerState* peer = links_->Find(uid);
    return peer == nullptr ? uid : peer->node_id;
  };
  deps.peer_addr_of = [this](const election::Uid& uid) {
    const streams::PeerState* peer = links_->Find(uid);
    return peer == nullptr || peer->hello == nullptr ? std::string() : peer->hello->peer_addr();
  };
  deps.tell = [this](std::string_view severity, std::string_view type, const std::string& text) {
    const bool is_about_quorum = type == "failover_lapsed" || type == "failover_stood_down";
    if (is_about_quorum && !self_.Exclusive()) {
      events_.TellAs("info", type, text + "; requests do not need a leader in active_active");
    } else {
      events_.TellAs(severity, type, text);
    }
  };
  deps.changed = [this] {
    parts_->traffic.stand_in().Review();
    parts_->heartbeat.Send();
    parts_->commands.AnswerOperators();
  };
  return std::make_unique<failover::Failover>(std::move(deps));
}

std::string ClusterImpl::PeerAddr() const {
  if (self_.IsWitness()) {
    return "";
  }
  config::HostPort at = self_.settings.peer_listen;
  if (IsWildcard(at.host)) {
    at.host = advertised_ip_;
  }
  return at.ToString();
}

std::vector<hubs::Node> ClusterImpl::LiveHubs() const {
  std::vector<hubs::Node> live = parts_->role.nodes();
  live.front() = {.uid = self_.uid,
                  .node_id = self_.node_id,
                  .sync_addr = roster_->self().sync_addr,
                  .gossip_addr = roster_->self().gossip_addr,
                  .leaf = IsLeaf(),
                  .member = !roster_->cluster_id().empty()};
  std::erase_if(live, [](const hubs::Node& node) { return node.leaf || !node.member; });
  return live;
}

bool ClusterImpl::HasHub() const {
  const auto is_responsive_hub = [](const hubs::Node& node) {
    return node.member && !node.leaf && !node.witness && !node.suspect;
  };
  return sync_->links().up_count() > 0 && std::ranges::any_of(parts_->role.nodes(), is_responsive_hub);
}

std::vector<std::string> ClusterImpl::AbsentNodes() const {
  std::vector<std::string> uids;
  for (const roster::FormerMember& node : parts_->former.AbsentNodes()) {
    uids.push_back(node.uid);
  }
  return uids;
}

void ClusterImpl::Meet(const std::string& node_id, const std::string& gossip_addr) {
  parts_->gossip_watch.MeetInGossip(node_id, gossip_addr);
}

void ClusterImpl::ContinueCluster() {
  if (!roster_->cluster_id().empty()) {
    sync_->ClusterIdChanged(/*founded=*/true);  // It has joined, and now counts as caught up.
    return;
  }
  parts_->roster_driver.Step(
      [this](Instant now, int64_t wall, auto& out) { roster_->ContinueAwaitedCluster(now, wall, out); });
}

void ClusterImpl::StepDown(std::function<void()> done) {
  parts_->role.BeginStop();
  parts_->traffic.stand_in().BeginStop();
  parts_->leaving.HandOver(std::move(done));
}

}  // namespace aurora::cluster
