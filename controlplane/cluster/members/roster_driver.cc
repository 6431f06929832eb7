#include "controlplane/cluster/members/roster_driver.h"

#include <algorithm>
#include <set>
#include <vector>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/members/peers.h"
#include "controlplane/cluster/node_db/election_thread.h"
#include "controlplane/policy/store/former_peers.h"
#include "controlplane/policy/store/store.h"
#include "controlplane/policy/store/writer.h"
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

roster::NodeInfo OwnInfo(const Self& self, const RosterStart& start) {
  roster::NodeInfo info;
  info.uid = self.uid;
  info.node_id = self.node_id;
  info.node_name = self.settings.node_name;
  info.region = self.settings.region;
  info.zone = self.settings.zone;
  info.version = self.version;
  info.failover_mode = ModeName(self.settings.failover_mode);
  info.cluster_role = self.IsWitness() ? "witness" : "member";
  info.advertise_url = self.settings.advertise_url;
  info.gossip_addr = start.gossip_addr;
  info.sync_addr = start.sync_addr;
  info.label = self.settings.label;
  info.key_fingerprint = KeyFingerprint(self.config.storage.encryption_key);
  info.previous_key_fingerprint = KeyFingerprint(self.config.storage.encryption_key_previous);
  info.protocol_min = streams::kControlProtocol;
  info.protocol_max = streams::kControlProtocol;
  info.epoch = self.epoch;
  info.leaf_timeout = start.leaf ? self.settings.leaf_timeout : Duration();
  info.serves_stale = self.leaf_serves_stale;
  info.allows_stand_in = self.settings.AllowsStandIn();
  return info;
}

}  // namespace

std::unique_ptr<roster::Roster> MakeRoster(const Self& self, RosterStart start) {
  roster::RosterConfig config;
  config.bootstrap_expect = static_cast<uint32_t>(std::max(0, self.settings.bootstrap_expect));
  config.heartbeat_interval = self.settings.heartbeat_interval;
  config.bootstrap_wait = hubs::kBootstrapWait;
  // No other node has the keys that `aurora run --cluster` has just made, so there is none to wait for.
  if (config::Exists(config::ClusterDir(self.config.storage.state_dir).bootstrap_mark)) {
    config.bootstrap_expect = 1;
    config.bootstrap_wait = Duration();
  }
  config.nodes_max = hubs::kMeshMax;
  config.leaves_max = hubs::kLeavesPerHubMax;
  config.awaited_cluster = start.awaited_cluster;
  config.has_yielded = start.has_yielded;
  config.has_bucket = self.HasBucket();

  roster::NodeInfo info = OwnInfo(self, start);
  start.founding.cluster_id = self.first_cluster_id;
  return std::make_unique<roster::Roster>(uv::Loop::Now(), WallMs(), config, std::move(info), std::move(start.founding),
                                          std::move(start.stored), crypto::RandomU64());
}

RosterDriver::RosterDriver(Deps deps)
    : deps_(std::move(deps)), tick_(deps_.loop, [this] {
        Step([this](Instant now, int64_t wall, auto& out) { deps_.roster.Tick(now, wall, out); });
      }) {}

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
    deps_.election.Submit([record = *out.founding](identity::ElectionDb& db) { return db.SetFounding(record); },
                          [this, mailbox = &deps_.mailbox, late = late_answer_](const absl::Status& status) {
                            const bool ok = status.ok();
                            if (!mailbox->Post([this, ok] { OnFoundingStored(ok); })) {
                              late->store(ok ? kStored : kNotStored);  // the loop looks at this value every second
                            }
                          });
  }
  if (out.cluster_id_changed) {
    deps_.role.PublishMeta();
    deps_.store.SetMeta(std::string(schema::kMetaClusterId), deps_.roster.cluster_id());
    const bool founded = std::any_of(out.events.begin(), out.events.end(), [](const roster::Event& event) {
      return event.kind == roster::Event::Kind::kClusterFounded;
    });
    TellSync();
    deps_.sync.ClusterIdChanged(founded);
  }
  if (out.roster) {
    deps_.election.Submit([record = *std::move(out.roster)](identity::ElectionDb& db) { return db.SetRoster(record); });
  }
  for (const roster::Outbox::Close& close : out.closes) {
    deps_.links.Close(close.uid, static_cast<streams::ByeReason>(close.reason), close.message);
  }
  if (out.heartbeat_changed) {
    deps_.announce();
  }
  if (out.targets_changed && !deps_.role.leaf()) {
    std::vector<streams::Target> targets;
    for (const roster::DialTarget& target : deps_.roster.Targets()) {
      targets.push_back({target.node_id, target.uid, target.address});
    }
    deps_.links.SetTargets(targets);
  }
  for (const roster::Event& event : out.events) {
    deps_.events.Tell(event.warning, roster::Name(event.kind), event.text);
  }
}

void RosterDriver::OnFoundingStored(bool ok) {
  Step([&](Instant now, int64_t wall, auto& out) { deps_.roster.OnFoundingStored(now, wall, ok, out); });
}

void RosterDriver::Arm() {
  if (!deps_.role.leaving()) {
    tick_.StartAt(deps_.roster.NextDeadline());
  }
}

void RosterDriver::TakeLateResult() {
  if (const int answer = late_answer_->exchange(kNoAnswer); answer != kNoAnswer) {
    OnFoundingStored(answer == kStored);
  }
}

void RosterDriver::TellLocal() {
  Step([this](Instant now, int64_t wall, auto& out) { deps_.roster.SetLocal(now, wall, deps_.local(), out); });
}

void RosterDriver::TellSync() {
  if (deps_.roster.cluster_id().empty() || deps_.role.changing()) {
    return;  // the members belong to another cluster, or to none yet
  }
  const roster::ClusterView view = deps_.roster.View(uv::Loop::Now());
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
  for (const roster::RemovedNode& node : deps_.roster.Heartbeat().removed) {
    removed.push_back(node.uid);
  }
  // Other hubs may name a hub that has stepped down for a little longer.
  for (const roster::LeafView& leaf : view.leaves) {
    removed.push_back(leaf.node.uid);
  }
  deps_.sync.SetMembers(std::move(members), std::move(removed));
}

// Only the founders start with first voters from their founding record. A node that joined later learns the voters from
// the leader.
void RosterDriver::BeginFailover() {
  if (deps_.failover.begun() || deps_.roster.cluster_id().empty()) {
    return;
  }
  election::Durable durable = deps_.stored_election;
  if (durable.config.slots.empty() && !deps_.roster.founders().empty()) {
    std::vector<election::Founder> founders;
    for (const roster::Founder& founder : deps_.roster.founders()) {
      founders.push_back({founder.node_id, founder.uid});
    }
    durable.config = election::FoundingConfig(std::move(founders));
  }
  deps_.failover.Begin(std::move(durable));
}

// Members that left are omitted. Such a node returns under the same uid or does not count; if it has a vote, the config
// says so.
void RosterDriver::TellFailover(const roster::ClusterView& view) {
  BeginFailover();
  std::vector<election::Member> members;
  for (const roster::NodeView& node : view.nodes) {
    if (!deps_.role.leaf() && !node.self && !node.guest && !node.uid.empty() && node.status != roster::Status::kLeft) {
      members.push_back({node.uid, node.node_id, node.region, roster::ZoneIn(node.region, node.zone)});
    }
  }
  if (members != failover_members_) {
    failover_members_ = members;
    deps_.failover.SetMembers(members);
  }
}

roster::RemoveResult RosterDriver::RemoveFromAllLists(const std::string& node_id) {
  roster::RemoveResult result = roster::RemoveResult::kUnknown;
  Step([&](Instant now, int64_t wall, auto& out) { result = deps_.roster.Remove(now, wall, node_id, out); });
  if (const hubs::Directory::Entry* leaf = deps_.role.directory().Find(node_id); leaf != nullptr) {
    result = roster::RemoveResult::kStillHere;
    if (deps_.role.directory().MayRemove(uv::Loop::Now(), node_id)) {
      result = roster::RemoveResult::kRemoved;
      const std::string uid = leaf->leaf.uid;
      deps_.role.directory().Forget(node_id);
      Step([&](Instant now, int64_t wall, auto& out) { deps_.roster.RemoveLeaf(now, {uid, node_id, wall}, out); });
    }
  }

  const bool is_gone = result == roster::RemoveResult::kRemoved || result == roster::RemoveResult::kUnknown;
  if (const auto former = is_gone ? deps_.former.Take(node_id) : std::nullopt; former.has_value()) {
    result = roster::RemoveResult::kRemoved;
    Step(
        [&](Instant now, int64_t wall, auto& out) { deps_.roster.RemoveLeaf(now, {former->uid, node_id, wall}, out); });
  }
  return result;
}

void RosterDriver::RemoveSilent(const std::string& uid) {
  const std::vector<roster::FormerMember> absent = deps_.former.AbsentNodes();
  const auto node = std::ranges::find(absent, uid, &roster::FormerMember::uid);
  if (node == absent.end() || RemoveFromAllLists(node->node_id) != roster::RemoveResult::kRemoved) {
    return;
  }

  if (node->MayServe()) {
    deps_.former.NoteSilent(*node);
    deps_.events.Tell(/*warning=*/true, "silent_node_removed",
                      node->node_id + " was removed, because it has been silent for two minutes, also in the bucket");
  }
}

absl::Status RosterDriver::Remove(const std::string& actor, const std::string& node_id) {
  switch (RemoveFromAllLists(node_id)) {
    case roster::RemoveResult::kRemoved:
      deps_.events.Tell(/*warning=*/false, "node_remove_asked", "node " + node_id + " removed by " + actor);
      return absl::OkStatus();
    case roster::RemoveResult::kUnknown:
      return NotFound("node \"" + node_id + "\" not found; `nodes list` shows the members");
    case roster::RemoveResult::kIsSelf:
      return FailedPrecondition("node \"" + node_id + "\" is this node: stop it and run the command on another node");
    case roster::RemoveResult::kStillHere:
      break;
  }
  return FailedPrecondition("node \"" + node_id +
                            "\" is alive: stop it first; only a node that has failed or left can be removed");
}

void RosterDriver::ForgetFormerPeers() {
  const std::vector<std::string> linked = LinkedUids(deps_.links);
  std::set<std::string> uids(linked.begin(), linked.end());
  for (const roster::NodeView& node : deps_.roster.View(uv::Loop::Now()).nodes) {
    uids.insert(node.uid);
  }
  for (const auto& [node_id, entry] : deps_.role.directory().entries()) {
    if (entry.IsMember()) {
      uids.insert(entry.leaf.uid);
    }
  }
  deps_.store.Background(
      [uids = std::move(uids)](store::Writer& writer, uint64_t) { return store::ForgetFormerPeers(writer.db(), uids); },
      {});
}

}  // namespace aurora::cluster
