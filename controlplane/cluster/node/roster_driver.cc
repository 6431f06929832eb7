#include "controlplane/cluster/node/roster_driver.h"

#include <algorithm>
#include <vector>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/node_db/election_thread.h"
#include "controlplane/gossip/wire/address.h"
#include "controlplane/policy/store/store.h"
#include "shared/config/stored/cluster_dir.h"
#include "shared/config/stored/write_file.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/random.h"
#include "shared/crypto/sha256.h"
#include "shared/schema/aurora_db.h"

namespace aurora::cluster {
namespace {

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

}  // namespace

RosterDriver::RosterDriver(NodeContext& node, HubRole& role)
    : node_(node), role_(role), tick_(*node.deps.loop, [this] {
        Step([this](Instant now, int64_t wall, auto& out) { node_.roster->Tick(now, wall, out); });
      }) {}

roster::NodeInfo RosterDriver::SelfInfo() const {
  roster::NodeInfo self;
  self.uid = node_.deps.node_uid;
  self.node_id = node_.settings.node_id;
  self.node_name = node_.settings.node_name;
  self.region = node_.settings.region;
  self.zone = node_.settings.zone;
  self.version = node_.deps.version;
  self.failover_mode = ModeName(node_.settings.failover_mode);
  self.cluster_role = node_.settings.role == config::ClusterRole::kWitness ? "witness" : "member";
  self.advertise_url = node_.settings.advertise_url;
  self.gossip_addr = gossipwire::FormatAddress(node_.gossip->address());
  self.label = node_.settings.label;
  self.key_fingerprint = KeyFingerprint(node_.deps.config->storage.encryption_key);
  self.previous_key_fingerprint = KeyFingerprint(node_.deps.config->storage.encryption_key_previous);
  self.protocol_min = streams::kControlProtocol;
  self.protocol_max = streams::kControlProtocol;
  self.epoch = node_.deps.epoch;
  self.leaf_timeout = role_.LeafTimeout();
  self.serves_stale = node_.leaf_serves_stale;
  self.allows_stand_in = node_.settings.AllowsStandIn();
  return self;
}

void RosterDriver::OpenRoster(const config::HostPort& sync) {
  roster::NodeInfo self = SelfInfo();
  self.sync_addr = sync.ToString();
  roster::RosterConfig config;
  config.bootstrap_expect = static_cast<uint32_t>(std::max(0, node_.settings.bootstrap_expect));
  config.heartbeat_interval = node_.settings.heartbeat_interval;
  config.bootstrap_wait = hubs::kBootstrapWait;
  // No other node has the keys that `aurora run --cluster` has just made, so there is none to wait for.
  if (config::Exists(config::ClusterDir(node_.deps.config->storage.state_dir).bootstrap_mark)) {
    config.bootstrap_expect = 1;
    config.bootstrap_wait = Duration();
  }
  config.nodes_max = hubs::kMeshMax;
  config.leaves_max = hubs::kLeavesPerHubMax;
  config.awaited_cluster = node_.awaited_cluster;
  roster::FoundingRecord founding = node_.deps.stored.founding;
  founding.cluster_id = node_.deps.cluster_id;
  node_.roster =
      std::make_unique<roster::Roster>(uv::Loop::Now(), WallMs(), config, std::move(self), std::move(founding),
                                       std::move(node_.deps.stored.roster), crypto::RandomU64());
  node_.links->SetTargets({});
  node_.links->Broadcast(role_.ToFrame());
}

void RosterDriver::Enqueue(roster::Outbox out) {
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

void RosterDriver::Carry(roster::Outbox& out) {
  if (out.founding) {
    // The founding record is stored before the roster announces anything of it.
    node_.deps.election->Submit(
        [record = *out.founding](identity::ElectionDb& db) { return db.SetFounding(record); },
        [this, mailbox = node_.deps.mailbox, late = late_answer_](const absl::Status& status) {
          const bool ok = status.ok();
          if (!mailbox->Post([this, ok] { OnFoundingStored(ok); })) {
            late->store(ok ? kStored : kNotStored);  // the loop looks at this value every second
          }
        });
  }
  if (out.cluster_id_changed) {
    role_.PublishMeta();
    node_.deps.store->SetMeta(std::string(schema::kMetaClusterId), node_.roster->cluster_id());
    const bool founded = std::any_of(out.events.begin(), out.events.end(), [](const roster::Event& event) {
      return event.kind == roster::Event::Kind::kClusterFounded;
    });
    TellSync();
    node_.sync->ClusterIdChanged(founded);
  }
  if (out.roster) {
    node_.deps.election->Submit(
        [record = *std::move(out.roster)](identity::ElectionDb& db) { return db.SetRoster(record); });
  }
  for (const roster::Outbox::Close& close : out.closes) {
    node_.links->Close(close.uid, static_cast<streams::ByeReason>(close.reason), close.message);
  }
  if (out.heartbeat_changed) {
    node_.links->Broadcast(role_.ToFrame());
  }
  if (out.targets_changed && !role_.leaf()) {
    std::vector<streams::Target> targets;
    for (const roster::DialTarget& target : node_.roster->Targets()) {
      targets.push_back({target.node_id, target.uid, target.address});
    }
    node_.links->SetTargets(targets);
  }
  for (const roster::Event& event : out.events) {
    node_.Tell(event.warning, roster::Name(event.kind), event.text);
  }
}

void RosterDriver::OnFoundingStored(bool ok) {
  Step([&](Instant now, int64_t wall, auto& out) { node_.roster->OnFoundingStored(now, wall, ok, out); });
}

void RosterDriver::Arm() {
  if (node_.roster != nullptr && !node_.leaving) {
    tick_.StartAt(node_.roster->NextDeadline());
  }
}

void RosterDriver::TakeLateResult() {
  if (const int answer = late_answer_->exchange(kNoAnswer); answer != kNoAnswer) {
    OnFoundingStored(answer == kStored);
  }
}

// Updates the content of our heartbeats. Links sends a change at once.
void RosterDriver::TellLocal() {
  roster::LocalState local = node_.deps.local();
  local.gossip_keys = node_.ring.Fingerprints();
  if (std::string problem = node_.sync->Problem(); !problem.empty()) {
    local.problem = std::move(problem);  // it is the most urgent one
  }
  local.lag_ms = node_.sync->Lag().millis();
  local.drained = node_.failover->drained();
  local.cordoned = node_.deps.page->cordon() != rolepage::CordonScope::kNone;
  local.unready = !node_.deps.page->Data().value_or(rolepage::DataState()).ready;
  Step([&](Instant now, int64_t wall, auto& out) { node_.roster->SetLocal(now, wall, std::move(local), out); });
}

void RosterDriver::TellSync() {
  if (node_.roster->cluster_id().empty() || role_.changing()) {
    return;  // the members belong to another cluster, or to none yet
  }
  const roster::ClusterView view = node_.roster->View(uv::Loop::Now());
  TellFailover(view);
  std::vector<replication::Member> members;
  std::vector<std::string> removed;
  for (const roster::NodeView& node : view.nodes) {
    if (node.accepted && node.status != roster::Status::kLeft) {
      members.push_back({node.uid, node.node_id});
    } else if (node.accepted) {
      removed.push_back(node.uid);
    }
  }
  for (const roster::RemovedNode& node : node_.roster->Heartbeat().removed) {
    removed.push_back(node.uid);
  }
  // Other hubs may name a hub that has stepped down for a little longer.
  for (const roster::LeafView& leaf : view.leaves) {
    removed.push_back(leaf.node.uid);
  }
  node_.sync->SetMembers(std::move(members), std::move(removed));
}

// Only the founders start with first voters from their founding record. A node that joined later learns the voters from
// the leader.
void RosterDriver::BeginFailover() {
  if (node_.failover->begun() || node_.roster->cluster_id().empty()) {
    return;
  }
  election::Durable durable = node_.deps.stored.election;
  if (durable.config.slots.empty() && !node_.roster->founders().empty()) {
    std::vector<election::Founder> founders;
    for (const roster::Founder& founder : node_.roster->founders()) {
      founders.push_back({founder.node_id, founder.uid});
    }
    durable.config = election::FoundingConfig(std::move(founders));
  }
  node_.failover->Begin(std::move(durable));
}

// Members that left are omitted. Such a node returns under the same uid or does not count; if it has a vote, the config
// says so.
void RosterDriver::TellFailover(const roster::ClusterView& view) {
  BeginFailover();
  std::vector<election::Member> members;
  for (const roster::NodeView& node : view.nodes) {
    if (!role_.leaf() && !node.self && !node.guest && !node.uid.empty() && node.status != roster::Status::kLeft) {
      members.push_back({node.uid, node.node_id, node.region, ZoneIn(node.region, node.zone)});
    }
  }
  if (members != failover_members_) {
    failover_members_ = members;
    node_.failover->SetMembers(members);
  }
}

}  // namespace aurora::cluster
