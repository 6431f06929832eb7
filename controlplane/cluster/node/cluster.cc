#include "controlplane/cluster/node/cluster.h"

#include <algorithm>
#include <map>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/node/frames.h"
#include "controlplane/cluster/node/impl.h"
#include "controlplane/cluster/roster/nearest.h"
#include "controlplane/gossip/driver/address.h"
#include "controlplane/gossip/driver/config.h"
#include "controlplane/gossip/wire/address.h"
#include "controlplane/gossip/swim/meta.h"
#include "controlplane/policy/store/store.h"
#include "shared/crypto/random.h"

namespace aurora::cluster {
namespace {

constexpr Duration kSecond = Duration::Seconds(1);
constexpr Duration kLeaveMax = Duration::Seconds(2);
constexpr int kMembersEverySeconds = 10;

bool SeesOtherMembers(const NodeContext& node) {
  const auto runs = [](const gossip::Member& member) {
    return !member.self && member.state == gossipwire::NodeState::kAlive;
  };
  return node.links->up_count() > 0 || std::ranges::any_of(*node.gossip->Members(), runs);
}

void SayBye(NodeContext& node, streams::ByeReason reason, const std::function<void()>& done) {
  node.sync->Stop(reason, "the node is shutting down");
  node.links->Shutdown(reason, "the node is shutting down");
  if (reason != streams::ByeReason::kLeaving || !node.gossip->Leave(kLeaveMax, done)) {
    done();
  }
}

}  // namespace

absl::StatusOr<std::unique_ptr<Cluster>> Cluster::Open(ClusterDeps deps) {
  auto cluster = std::make_unique<ClusterImpl>(std::move(deps));
  AURORA_RETURN_IF_ERROR(cluster->Open());
  return cluster;
}

ClusterImpl::ClusterImpl(ClusterDeps deps)
    : node_(std::move(deps)), second_(*node_.deps.loop, [this] { OnSecond(); }) {}

// Destroys first the parts that call back into this object.
ClusterImpl::~ClusterImpl() {
  limits_.Close();
  node_.server.reset();
  node_.gossip.reset();
  node_.sync.reset();
  node_.failover.reset();
  node_.links.reset();
}

absl::Status ClusterImpl::Open() {
  AURORA_ASSIGN_OR_RETURN(
      const std::string advertised,
      gossip::AdvertisedIp(node_.settings.bind_addr, node_.settings.advertise_addr, gossip::LocalIps()));
  advertised_ip_ = gossipwire::FormatIp(advertised);
  role_.LoadRole();
  node_.failover = MakeFailover();
  AURORA_RETURN_IF_ERROR(OpenLinks());
  questions_.OpenQuestions();
  AURORA_RETURN_IF_ERROR(OpenGossip());
  config::HostPort sync;
  sync.host = IsWildcard(node_.settings.sync_bind_addr) ? advertised_ip_ : node_.settings.sync_bind_addr;
  sync.port = node_.server->port();
  roster_driver_.OpenRoster(sync);
  AURORA_RETURN_IF_ERROR(limits_.OpenLimits());
  join_auth_.OpenJoining();
  role_.FollowLeader();
  gossip_watch_.MeetStoredNodes();
  regions_.Start();
  second_.StartRepeating(kSecond);
  OnSecond();
  rotation_.Start();
  roster_driver_.Arm();
  return absl::OkStatus();
}

absl::Status ClusterImpl::OpenLinks() {
  AURORA_ASSIGN_OR_RETURN(auto tls, streams::ControlTls::Load(node_.settings.tls));
  streams::LinksOptions options;
  options.mesh.node_id = node_.settings.node_id;
  options.mesh.uid = node_.deps.node_uid;
  options.mesh.peers_max = kPeersMax;
  options.mesh.inbound_max = kPeersMax;
  options.seed = crypto::RandomU64();
  options.heartbeat_interval = node_.settings.heartbeat_interval;
  options.tls = tls;
  node_.links = std::make_unique<streams::Links>(*node_.deps.loop, std::move(options), LinkCallbacks());
  config::HostPort listen;
  listen.host = node_.settings.sync_bind_addr;
  listen.port = node_.settings.sync_bind_port;
  node_.sync = MakeSync(tls);
  node_.sync->SetLeaf(role_.LeafTimeout(), role_.OutlastsHubs());
  role_.TellHasLeaves();
  AURORA_ASSIGN_OR_RETURN(
      node_.server, streams::ControlServer::Open({listen, tls, kPeersMax}, *node_.links, &node_.sync->acceptor()));
  return absl::OkStatus();
}

absl::Status ClusterImpl::OpenGossip() {
  gossip::GossipOptions options =
      gossip::GossipOptionsFrom(node_.settings, role_.GossipMeta(), node_.deps.stored.incarnation);
  role_.SetPublishedMeta(options.meta);
  options.advertise_addr = advertised_ip_;
  options.keys = node_.ring.Keys();
  options.repeated_events = true;
  if (!node_.awaited_cluster.empty()) {
    options.core.cluster_id = node_.awaited_cluster;
  }
  AURORA_ASSIGN_OR_RETURN(node_.gossip,
                          gossip::Gossip::Start(*node_.deps.mailbox, std::move(options), gossip_watch_.GossipHooks()));
  return absl::OkStatus();
}

void ClusterImpl::OnSecond() {
  ++seconds_;
  roster_driver_.TakeLateResult();
  roster_driver_.TellLocal();
  roster_driver_.TellSync();
  limits_.TellLimits();
  node_.failover->OnSecond();
  stand_in_.ReviewMembers();
  failover_report_.LogRisksOnce();
  reach_.Review();
  node_.failover->SetPenalty(static_cast<uint32_t>(std::max(0, node_.gossip->Stats().health)));
  commands_.relay().OnSecond(uv::Loop::Now());
  join_auth_.KeepMembersKey(seconds_);
  commands_.PromoteVoters();
  commands_.RetryCommands();
  commands_.AnswerOperators();
  gossip_watch_.LookAtSeed();
  gossip_watch_.SearchSeeds();
  if (seconds_ % kMembersEverySeconds == 0) {
    ForgetFormerPeers();
  }
  // The roster of a new node bootstraps unless it is reminded of the leaves that gossip sees.
  if (role_.ReviewRole() || seconds_ % kMembersEverySeconds == 0 || node_.roster->cluster_id().empty()) {
    gossip_watch_.SyncMembers();
  } else {
    role_.ReviewLeaves();
    role_.ReviewUplinks();
  }
  role_.TellAttached();
  role_.StoreRole();
  causes_.Review();
  if (!role_.attached().empty()) {
    node_.links->Broadcast(role_.ToFrame());  // the leader's address may change without an event
  }
  Publish();
}

void ClusterImpl::Publish() {
  ClusterNumbers numbers;
  numbers.view = role_.ViewWithLeaves();
  numbers.lost_nodes = role_.directory().Lost().size();
  numbers.node_id = node_.settings.node_id;
  numbers.gossip = node_.gossip->Stats();
  numbers.gossip_keys = node_.ring.keyring().size();
  numbers.streams_up = node_.links->up_count();
  numbers.heartbeats_in = heartbeats_in_;
  numbers.stream_reconnects = links_up_;
  numbers.refusals = refusals_;
  numbers.converged = node_.sync->Converged();
  numbers.needs_leader = node_.Exclusive();
  numbers.stand_in = node_.stand_in;
  if (node_.Leads() && !role_.leaf()) {
    numbers.failover = node_.failover->View();
    numbers.failover->disk_ok &= node_.failover->disk_problem().empty();
    numbers.failover_counters = node_.failover->counters();
    numbers.voters_reached = failover_report_.VotersReached(numbers.failover->config);
    numbers.election_seconds = node_.failover->election_seconds();
    const bool well = failover_report_.FailoverReasons(*numbers.failover).empty();
    numbers.view.state = failover_report_.ClusterState(*numbers.failover, well ? numbers.view.state : "degraded");
  }
  if (const replication::Replicator* core = node_.sync->core(); core != nullptr) {
    numbers.sync = core->counters();
    numbers.feed_seq = core->head();
    numbers.applied_seq = node_.sync->applied_seq();
    numbers.revocation_seconds = node_.sync->revocation_seconds();
    numbers.merge_seconds = node_.sync->merge_seconds();
    const Instant now = uv::Loop::Now();
    const auto before = std::exchange(synced_at_, {});  // entries of former peers are dropped
    for (replication::PeerStatus& peer : core->Peers(now)) {
      double& synced_at = synced_at_[peer.member.uid];
      if (const auto at = before.find(peer.member.uid); at != before.end()) {
        synced_at = at->second;
      }
      if (peer.synced) {
        synced_at = static_cast<double>(WallMs()) / 1000 - (now - peer.last_heard).seconds();
      }
      const streams::Traffic traffic = node_.sync->links().TrafficOf(peer.member.uid);
      numbers.sync_peers.push_back({std::move(peer), traffic.bytes_in, traffic.bytes_out, synced_at});
    }
  }
  TellNearest(rotation_.WithoutSickNodes(node_.roster->View(uv::Loop::Now())));
  regions_.AddTo(numbers);
  metrics_->Publish(std::move(numbers));
}

void ClusterImpl::Leave(std::function<void()> done) {
  node_.leaving = true;
  roster_driver_.Stop();
  second_.Stop();
  questions_.Stop();

  // No revocation waits for a node that has left, so a node says so only if it cannot serve any more. Otherwise the
  // others list it as failed. The last node of a cluster has no one to tell, and may serve alone after a restart.
  if (node_.deps.page->DataPlaneAlive() || !SeesOtherMembers(node_)) {
    SayBye(node_, streams::ByeReason::kShutdown, done);
    return;
  }
  node_.sync->gate().PrepareToLeave([this, done = std::move(done)](bool prepared) {
    const bool cannot_serve = prepared && !node_.deps.page->DataPlaneAlive();
    SayBye(node_, cannot_serve ? streams::ByeReason::kLeaving : streams::ByeReason::kShutdown, done);
  });
}

std::unique_ptr<failover::Failover> ClusterImpl::MakeFailover() {
  const bool lan = node_.settings.election_profile == config::ElectionProfile::kLan;
  failover::FailoverDeps deps;
  deps.loop = node_.deps.loop;
  deps.mailbox = node_.deps.mailbox;
  deps.election = node_.deps.election;
  deps.page = node_.deps.page;
  deps.settings.uid = node_.deps.node_uid;
  deps.settings.node_id = node_.settings.node_id;
  deps.settings.region = node_.settings.region;
  deps.settings.zone = ZoneIn(node_.settings.region, node_.settings.zone);
  deps.settings.kind =
      node_.settings.role == config::ClusterRole::kWitness ? election::Kind::kWitness : election::Kind::kNode;
  deps.settings.priority = node_.settings.priority;
  deps.settings.voter_timeout = node_.settings.voter_timeout;
  deps.settings.timers = lan ? election::LanTimers() : election::AggressiveTimers();
  deps.peer_addr = PeerAddr();
  deps.tells = node_.Leads();
  deps.gates = node_.Exclusive();
  deps.seed = crypto::RandomU64();
  deps.send = [this](const election::Uid& uid, const v1::ControlFrame& frame) { node_.links->Send(uid, frame); };
  deps.node_id_of = [this](const election::Uid& uid) {
    const streams::PeerState* peer = node_.links->Find(uid);
    return peer == nullptr ? uid : peer->node_id;
  };
  deps.peer_addr_of = [this](const election::Uid& uid) {
    const streams::PeerState* peer = node_.links->Find(uid);
    return peer == nullptr || peer->hello == nullptr ? std::string() : peer->hello->peer_addr();
  };
  deps.tell = [this](std::string_view severity, std::string_view type, const std::string& text) {
    const bool is_about_quorum = type == "failover_lapsed" || type == "failover_stood_down";
    if (is_about_quorum && !node_.Exclusive()) {
      node_.TellAs("info", type, text + "; requests do not need a leader in active_active");
    } else {
      node_.TellAs(severity, type, text);
    }
  };
  deps.changed = [this] {
    stand_in_.Review();
    node_.links->Broadcast(role_.ToFrame());
    commands_.AnswerOperators();
  };
  return std::make_unique<failover::Failover>(std::move(deps));
}

std::string ClusterImpl::PeerAddr() const {
  if (node_.settings.role == config::ClusterRole::kWitness) {
    return "";
  }
  config::HostPort at = node_.settings.peer_listen;
  if (IsWildcard(at.host)) {
    at.host = advertised_ip_;
  }
  return at.ToString();
}

void ClusterImpl::TellNearest(const roster::ClusterView& view) {
  const roster::NodeView* node = node_.Exclusive() ? nullptr : roster::Nearest(view);
  const streams::PeerState* peer = node == nullptr ? nullptr : node_.links->Find(node->uid);
  rolepage::Leader nearest;
  if (peer != nullptr && peer->hello != nullptr && !peer->hello->peer_addr().empty()) {
    nearest.node_id = node->node_id;
    nearest.address = peer->hello->peer_addr();
  }
  if (nearest != nearest_) {
    nearest_ = nearest;
    node_.deps.page->SetNearest(nearest);
  }
}

// Hands over to the voter that started last. Then a restart of all nodes, one after the other, moves leadership at most
// twice.
void ClusterImpl::StepDown(std::function<void()> done) {
  role_.BeginStop();
  stand_in_.BeginStop();
  const streams::PeerState* youngest = nullptr;
  for (const election::Uid& uid : node_.failover->View().able) {
    const streams::PeerState* peer = uid == node_.deps.node_uid ? nullptr : node_.links->Find(uid);
    if (peer != nullptr && peer->up && (youngest == nullptr || peer->since > youngest->since)) {
      youngest = peer;
    }
  }
  node_.failover->StepDown(youngest == nullptr ? "" : youngest->node_id, std::move(done));
}

std::vector<std::string> ClusterImpl::NodesWithOtherKeys() const {
  const auto is_other = [&self = node_.roster->self()](const std::string& fingerprint) {
    return !fingerprint.empty() && fingerprint != self.key_fingerprint && fingerprint != self.previous_key_fingerprint;
  };
  std::vector<std::string> ids;
  for (const roster::NodeView& node : node_.roster->View(uv::Loop::Now()).nodes) {
    const streams::PeerState* peer = node.self || node.data_plane != "up" ? nullptr : node_.links->Find(node.uid);
    if (peer != nullptr && peer->up && peer->hello != nullptr &&
        (is_other(peer->hello->encryption_key_fingerprint()) ||
         is_other(peer->hello->encryption_key_previous_fingerprint()))) {
      ids.push_back(node.node_id);
    }
  }
  return ids;
}

bool ClusterImpl::MayStop() {
  if (role_.AwaitsSuccessor()) {
    return false;
  }
  if (!node_.Leads() || role_.leaf() || node_.failover->MayStop()) {
    return true;
  }
  roster_driver_.TellLocal();  // if all nodes are shutting down, none should wait a second to hear that of another
  const roster::ClusterView view = node_.roster->View(uv::Loop::Now());
  return std::none_of(view.nodes.begin(), view.nodes.end(), [this](const roster::NodeView& node) {
    const streams::PeerState* peer = node.self ? nullptr : node_.links->Find(node.uid);
    return peer != nullptr && peer->up && node.data_plane == "up";
  });
}

}  // namespace aurora::cluster
