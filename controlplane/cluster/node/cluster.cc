#include "controlplane/cluster/node/cluster.h"

#include <algorithm>
#include <chrono>
#include <map>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/node/frames.h"
#include "controlplane/cluster/node/impl.h"
#include "controlplane/gossip/driver/address.h"
#include "controlplane/gossip/driver/config.h"
#include "controlplane/gossip/wire/address.h"
#include "controlplane/cluster/node_db/election_thread.h"
#include "controlplane/gossip/swim/meta.h"
#include "controlplane/policy/store/store.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/random.h"
#include "shared/crypto/sha256.h"
#include "shared/log/log.h"
#include "shared/schema/aurora_db.h"

namespace aurora::cluster {
namespace {

constexpr Duration kSecond = Duration::Seconds(1);
constexpr Duration kLeaveMax = Duration::Seconds(2);
constexpr int kSeedEverySeconds = 5;
constexpr int kMembersEverySeconds = 10;

std::string ModeName(config::FailoverMode mode) {
  switch (mode) {
    case config::FailoverMode::kSingleNode:
      return "single_node";
    case config::FailoverMode::kActivePassive:
      return "active_passive";
    case config::FailoverMode::kActiveActive:
      return "active_active";
  }
  return "";
}

// A fingerprint by which two nodes find out whether they encrypt credentials with the same key. It reveals nothing
// about the key.
std::string KeyFingerprint(const crypto::Secret& key) {
  if (key.empty()) {
    return "";
  }
  const crypto::Digest digest = crypto::Sha256Of(key.Reveal());
  return crypto::HexLower({reinterpret_cast<const char*>(digest.data()), 4});
}

std::vector<RingChange> StoredRing(const std::vector<identity::GossipKeyRecord>& records) {
  std::vector<RingChange> out;
  for (const identity::GossipKeyRecord& r : records) {
    out.push_back({static_cast<RingChange::Action>(r.action), r.fingerprint, r.key, r.unix_ms, r.node_uid});
  }
  return out;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Cluster>> Cluster::Open(ClusterDeps deps) {
  auto cluster = std::make_unique<ClusterImpl>(std::move(deps));
  AURORA_RETURN_IF_ERROR(cluster->Open());
  return cluster;
}

ClusterImpl::ClusterImpl(ClusterDeps deps)
    : deps_(std::move(deps)),
      settings_(deps_.config->cluster),
      ring_(settings_.gossip_keys, StoredRing(deps_.stored.gossip_keys)),
      tokens_(std::move(deps_.stored.join_tokens)),
      tick_(*deps_.loop,
            [this] { Step([this](Instant now, int64_t wall, auto& out) { roster_->Tick(now, wall, out); }); }),
      second_(*deps_.loop, [this] { OnSecond(); }),
      resolver_(*deps_.loop) {}

// Destroys first the parts that call back into this object.
ClusterImpl::~ClusterImpl() {
  limits_.reset();
  server_.reset();
  gossip_.reset();
  sync_.reset();
  failover_.reset();
  links_.reset();
}

bool ClusterImpl::IsWildcard(const std::string& host) {
  const auto ip = gossipwire::ParseIp(host);
  return ip && gossip::IsWildcard(*ip);
}

int64_t ClusterImpl::WallMs() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch())
      .count();
}

absl::Status ClusterImpl::Open() {
  AURORA_ASSIGN_OR_RETURN(
      const std::string advertised,
      gossip::AdvertisedIp(settings_.bind_addr, settings_.advertise_addr, gossip::LocalIps()));
  advertised_ip_ = gossipwire::FormatIp(advertised);
  sync_ip_ = IsWildcard(settings_.sync_bind_addr) ? advertised_ip_ : settings_.sync_bind_addr;
  LoadRole();
  failover_ = MakeFailover();
  AURORA_RETURN_IF_ERROR(OpenLinks());
  OpenQuestions();
  AURORA_RETURN_IF_ERROR(OpenGossip());
  OpenRoster(server_->port());
  AURORA_RETURN_IF_ERROR(OpenLimits());
  OpenJoining();
  FollowLeader();
  for (const hubs::Leaf& leaf : stored_role_.leaves) {
    MeetInGossip(leaf.node_id, leaf.gossip_addr);
  }
  second_.StartRepeating(kSecond);
  OnSecond();
  LookAtSeed();
  Arm();
  return absl::OkStatus();
}

absl::Status ClusterImpl::OpenLinks() {
  AURORA_ASSIGN_OR_RETURN(auto tls, streams::ControlTls::Load(settings_.tls));
  streams::LinksOptions options;
  options.mesh.node_id = settings_.node_id;
  options.mesh.uid = deps_.node_uid;
  options.mesh.peers_max = kPeersMax;
  options.mesh.inbound_max = kPeersMax;
  options.seed = crypto::RandomU64();
  options.heartbeat_interval = settings_.heartbeat_interval;
  options.tls = tls;
  links_ = std::make_unique<streams::Links>(*deps_.loop, std::move(options), LinkCallbacks());
  config::HostPort listen;
  listen.host = settings_.sync_bind_addr;
  listen.port = settings_.sync_bind_port;
  sync_ = MakeSync(tls);
  sync_->SetLeafTimeout(LeafTimeout());
  sync_->SetHasLeaves(!directory_.entries().empty());
  AURORA_ASSIGN_OR_RETURN(server_,
                          streams::ControlServer::Open({listen, tls, kPeersMax}, *links_, &sync_->acceptor()));
  return absl::OkStatus();
}

membership::NodeMeta ClusterImpl::GossipMeta() const {
  membership::NodeMeta meta;
  meta.uid = deps_.node_uid;
  meta.cluster_id = roster_ == nullptr ? deps_.cluster_id : roster_->cluster_id();
  meta.sync_port = server_->port();
  meta.placement = Placement();
  return meta;
}

absl::Status ClusterImpl::OpenGossip() {
  gossip::GossipOptions options = gossip::GossipOptionsFrom(settings_, GossipMeta(), deps_.stored.incarnation);
  meta_ = options.meta;
  options.advertise_addr = advertised_ip_;
  options.keys = ring_.Keys();
  AURORA_ASSIGN_OR_RETURN(gossip_, gossip::Gossip::Start(*deps_.mailbox, std::move(options), GossipHooks()));
  return absl::OkStatus();
}

roster::NodeInfo ClusterImpl::SelfInfo() const {
  roster::NodeInfo self;
  self.uid = deps_.node_uid;
  self.node_id = settings_.node_id;
  self.node_name = settings_.node_name;
  self.region = settings_.region;
  self.zone = settings_.zone;
  self.version = deps_.version;
  self.failover_mode = ModeName(settings_.failover_mode);
  self.cluster_role = settings_.role == config::ClusterRole::kWitness ? "witness" : "member";
  self.advertise_url = settings_.advertise_url;
  self.gossip_addr = gossipwire::FormatAddress(gossip_->address());
  self.label = settings_.label;
  self.key_fingerprint = KeyFingerprint(deps_.config->storage.encryption_key);
  self.previous_key_fingerprint = KeyFingerprint(deps_.config->storage.encryption_key_previous);
  self.protocol_min = streams::kControlProtocol;
  self.protocol_max = streams::kControlProtocol;
  self.epoch = deps_.epoch;
  self.leaf_timeout = LeafTimeout();
  return self;
}

void ClusterImpl::OpenRoster(uint16_t sync_port) {
  roster::NodeInfo self = SelfInfo();
  config::HostPort sync;
  sync.host = sync_ip_;
  sync.port = sync_port;
  self.sync_addr = sync.ToString();
  roster::RosterConfig config;
  config.bootstrap_expect = static_cast<uint32_t>(std::max(0, settings_.bootstrap_expect));
  config.heartbeat_interval = settings_.heartbeat_interval;
  config.nodes_max = hubs::kMeshMax;
  config.leaves_max = hubs::kLeavesPerHubMax;
  roster::FoundingRecord founding = deps_.stored.founding;
  founding.cluster_id = deps_.cluster_id;
  roster_ = std::make_unique<roster::Roster>(uv::Loop::Now(), WallMs(), config, std::move(self), std::move(founding),
                                             std::move(deps_.stored.roster), crypto::RandomU64());
  links_->SetTargets({});
  links_->Broadcast(ToFrame());
}

v1::Heartbeat ClusterImpl::ToFrame() const {
  v1::Heartbeat heartbeat = ToProto(roster_->Heartbeat(), RoleNow());
  if (Exclusive() && !attached_.empty()) {
    const failover::LeaderAddress& leader = failover_->leader_address();
    heartbeat.mutable_leader()->set_term(leader.term);
    heartbeat.mutable_leader()->set_node_id(leader.node_id);
    heartbeat.mutable_leader()->set_peer_addr(leader.address);
  }
  return heartbeat;
}

void ClusterImpl::Enqueue(roster::Outbox out) {
  outboxes_.push_back(std::move(out));
  if (carrying_) {
    return;
  }
  carrying_ = true;
  while (!outboxes_.empty()) {
    roster::Outbox next = std::move(outboxes_.front());
    outboxes_.pop_front();
    Carry(next);
  }
  carrying_ = false;
  Arm();
}

void ClusterImpl::Carry(roster::Outbox& out) {
  if (out.founding) {
    // The founding record is stored before the roster announces anything of it.
    deps_.election->Submit([record = *out.founding](identity::ElectionDb& db) { return db.SetFounding(record); },
                           [this, mailbox = deps_.mailbox, late = late_answer_](const absl::Status& status) {
                             const bool ok = status.ok();
                             if (!mailbox->Post([this, ok] { OnFoundingStored(ok); })) {
                               late->store(ok ? kStored : kNotStored);  // the loop looks at this value every second
                             }
                           });
  }
  if (out.cluster_id_changed) {
    PublishMeta();
    deps_.store->SetMeta(std::string(schema::kMetaClusterId), roster_->cluster_id());
    const bool founded = std::any_of(out.events.begin(), out.events.end(), [](const roster::Event& event) {
      return event.kind == roster::Event::Kind::kClusterFounded;
    });
    TellSync();
    sync_->ClusterIdChanged(founded);
  }
  if (out.roster) {
    deps_.election->Submit(
        [record = *std::move(out.roster)](identity::ElectionDb& db) { return db.SetRoster(record); });
  }
  for (const roster::Outbox::Close& close : out.closes) {
    links_->Close(close.uid, static_cast<streams::ByeReason>(close.reason), close.message);
  }
  if (out.heartbeat_changed) {
    links_->Broadcast(ToFrame());
  }
  if (out.targets_changed && !leaf_) {
    std::vector<streams::Target> targets;
    for (const roster::DialTarget& target : roster_->Targets()) {
      targets.push_back({target.node_id, target.uid, target.address});
    }
    links_->SetTargets(targets);
  }
  for (const roster::Event& event : out.events) {
    Tell(event.warning, roster::Name(event.kind), event.text);
  }
}

void ClusterImpl::TellAs(std::string_view severity, std::string_view type, const std::string& text) {
  severity == "info"      ? log::Info(text, {{"event", type}})
  : severity == "warning" ? log::Warn(text, {{"event", type}})
                          : log::Error(text, {{"event", type}});
  deps_.store->AppendEvent(std::string(severity), std::string(type), text);
}

// A node that founds a cluster alone must be the one behind the first seed entry. This matters only while the node is
// fresh.
void ClusterImpl::LookAtSeed() {
  if (settings_.seed_nodes.empty() || !roster_->cluster_id().empty() || seed_question_ != 0) {
    return;
  }
  const config::HostPort& seed = settings_.seed_nodes.front();
  roster::SeedFacts facts;
  facts.entry = seed.ToString();
  seed_question_ = resolver_.Resolve(
      seed.host, seed.port, [this, facts](absl::StatusOr<uv::Resolver::Addresses> found) mutable {
        seed_question_ = 0;
        if (found.ok()) {
          const std::vector<std::string> local = gossip::LocalIps();
          std::set<gossipwire::Address> addresses;
          for (const sockaddr_storage& address : *found) {
            addresses.insert(gossip::FromSockaddr(address));
          }
          facts.addresses = addresses.size();
          for (const gossipwire::Address& address : addresses) {
            const bool ours = address == gossip_->address() ||
                              (IsWildcard(settings_.bind_addr) &&
                               std::find(local.begin(), local.end(), address.ip) != local.end());
            facts.mine |= address.port == gossip_->port() && ours;
          }
        }
        Step([&](Instant now, int64_t wall, auto& out) { roster_->OnSeed(now, wall, facts, out); });
      });
}

void ClusterImpl::OnFoundingStored(bool ok) {
  Step([&](Instant now, int64_t wall, auto& out) { roster_->OnFoundingStored(now, wall, ok, out); });
}

void ClusterImpl::OnSecond() {
  ++seconds_;
  if (const int answer = late_answer_->exchange(kNoAnswer); answer != kNoAnswer) {
    OnFoundingStored(answer == kStored);
  }
  TellLocal();
  TellSync();
  TellLimits();
  failover_->OnSecond();
  failover_->SetPenalty(static_cast<uint32_t>(std::max(0, gossip_->Stats().health)));
  relay_.OnSecond(uv::Loop::Now());
  KeepMembersKey();
  PromoteVoters();
  RetryVoterChanges();
  AnswerOperators();
  if (seconds_ % kSeedEverySeconds == 0) {
    LookAtSeed();
  }
  if (seconds_ % kMembersEverySeconds == 0) {
    ForgetFormerPeers();
  }
  if (ReviewRole() || seconds_ % kMembersEverySeconds == 0) {
    SyncMembers();
  } else {
    ReviewLeaves();
    ReviewUplinks();
  }
  TellAttached();
  StoreRole();
  if (!attached_.empty()) {
    links_->Broadcast(ToFrame());  // the leader's address may change without an event
  }
  Publish();
}

void ClusterImpl::Publish() {
  ClusterNumbers numbers;
  numbers.view = ViewWithLeaves();
  numbers.node_id = settings_.node_id;
  numbers.gossip = gossip_->Stats();
  numbers.gossip_keys = ring_.keyring().size();
  numbers.streams_up = links_->up_count();
  numbers.heartbeats_in = heartbeats_in_;
  numbers.stream_reconnects = links_up_;
  numbers.refusals = refusals_;
  numbers.converged = sync_->Converged();
  if (Leads() && !leaf_) {
    numbers.failover = failover_->View();
    numbers.failover_counters = failover_->counters();
    numbers.voters_reached = VotersReached(numbers.failover->config);
    numbers.election_seconds = failover_->election_seconds();
    const bool well = !Exclusive() || FailoverReasons(*numbers.failover).empty();
    numbers.view.state = ClusterState(*numbers.failover, well ? numbers.view.state : "degraded");
  }
  if (const replication::Replicator* core = sync_->core(); core != nullptr) {
    numbers.sync = core->counters();
    numbers.feed_seq = core->head();
    numbers.applied_seq = sync_->applied_seq();
    numbers.revocation_seconds = sync_->revocation_seconds();
    numbers.merge_seconds = sync_->merge_seconds();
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
      const streams::Traffic traffic = sync_->links().TrafficOf(peer.member.uid);
      numbers.sync_peers.push_back({std::move(peer), traffic.bytes_in, traffic.bytes_out, synced_at});
    }
  }
  TellNearest(roster_->View(uv::Loop::Now()));
  metrics_->Publish(std::move(numbers));
}

void ClusterImpl::Arm() {
  if (roster_ != nullptr && !leaving_) {
    tick_.StartAt(roster_->NextDeadline());
  }
}

void ClusterImpl::Leave(std::function<void()> done) {
  leaving_ = true;
  tick_.Stop();
  second_.Stop();
  leaf_waits_->Stop();
  sync_->Stop(streams::ByeReason::kLeaving, "the node is shutting down");
  links_->Shutdown(streams::ByeReason::kLeaving, "the node is shutting down");
  if (!gossip_->Leave(kLeaveMax, done)) {
    done();
  }
}

}  // namespace aurora::cluster
