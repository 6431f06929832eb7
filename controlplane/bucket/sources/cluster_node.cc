#include "controlplane/bucket/sources/cluster_node.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "controlplane/bucket/sources/policy_source.h"
#include "controlplane/cluster/ca_keeper/files.h"
#include "controlplane/cluster/node_db/cluster_switch.h"
#include "controlplane/cluster/node_db/unused.h"
#include "controlplane/peers/calls.h"
#include "shared/config/stored/cluster_dir.h"
#include "shared/config/stored/write_file.h"
#include "shared/log/log.h"

namespace aurora::bucket {
namespace {

constexpr Duration kLoopRespondsWithin = Duration::Seconds(5);

View ViewOf(const cluster::Cluster& cluster) {
  View view{.cluster_id = cluster.ClusterId(), .is_leaf = cluster.IsLeaf(), .live_hubs = {}, .gossip_keys = {}};
  view.has_hub = cluster.HasHub();
  view.is_used = cluster.IsUsed();
  view.absent = cluster.AbsentNodes();
  for (const hubs::Node& node : cluster.LiveHubs()) {
    v1::BucketHub& hub = view.live_hubs.emplace_back();
    hub.set_node_uid(node.uid);
    hub.set_node_id(node.node_id);
    hub.set_gossip_addr(node.gossip_addr);
    hub.set_sync_addr(node.sync_addr);
  }
  for (const crypto::Secret& key : cluster.GossipKeyring()) {
    view.gossip_keys.emplace_back(key.Reveal());
  }
  return view;
}

}  // namespace

std::string ClusterOfBucket(const config::Config& config) {
  constexpr size_t kIdBytesMax = 64;
  if (config.storage.bucket_url.empty()) {
    return "";
  }
  return config::ReadFile(config::ClusterDir(config.storage.state_dir).bucket_cluster, kIdBytesMax).value_or("");
}

Keeper::Settings KeeperSettingsOf(const config::Config& config, std::string node_uid) {
  return {.node_uid = std::move(node_uid),
          .awaited_cluster = ClusterOfBucket(config),
          .is_empty = !config::WhyAwaitsBucket(config).empty(),
          .is_witness = config.cluster.role == config::ClusterRole::kWitness,
          .is_exclusive = config.cluster.failover_mode == config::FailoverMode::kActivePassive,
          .confirmation = config.storage.bucket_restore,
          .label = config.cluster.label};
}

absl::Status PublishAwaits(const config::Config& config, const std::string& reason) {
  const std::string path = config::ClusterDir(config.storage.state_dir).awaits_bucket;
  return reason.empty() ? config::DeleteFile(path) : config::ReplaceFile(path, reason);
}

Instant ClusterNode::Now() const {
  return uv::Loop::Now();
}

int64_t ClusterNode::UnixMs() const {
  return std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
}

absl::StatusOr<View> ClusterNode::Look() {
  const auto look = [&cluster = deps_.cluster](const auto& reply) { reply(ViewOf(cluster)); };
  AURORA_ASSIGN_OR_RETURN(View view, deps_.waiter.Await<View>(kLoopRespondsWithin, look));
  const schema::Position head = deps_.store.head();
  (*view.own_feed.mutable_feeds())[head.epoch] = head.seq;

  live_uids_.clear();
  for (const v1::BucketHub& hub : view.live_hubs) {
    live_uids_.insert(hub.node_uid());
  }
  return view;
}

void ClusterNode::OnLoop(std::function<void(cluster::Cluster&)> task) {
  const auto run = [&cluster = deps_.cluster, task = std::move(task)](const std::function<void()>& done) {
    task(cluster);
    done();
  };
  deps_.waiter.Wait(run, kLoopRespondsWithin).IgnoreError();  // The keeper sees by its next look what has happened.
}

void ClusterNode::Meet(const v1::BucketHub& hub) {
  OnLoop([hub](cluster::Cluster& cluster) { cluster.Meet(hub.node_id(), hub.gossip_addr()); });
}

void ClusterNode::ContinueCluster() {
  OnLoop([](cluster::Cluster& cluster) { cluster.ContinueCluster(); });
}

void ClusterNode::RemoveSilent(const std::string& node_uid) {
  OnLoop([node_uid](cluster::Cluster& cluster) { cluster.RemoveSilent(node_uid); });
}

void ClusterNode::OnClaimLapsed() {
  OnLoop(&cluster::Cluster::OnClaimLapsed);
}

// Any small call would do. A hub of 0.6.0 responds that it does not know this one.
bool ClusterNode::ReachesHub() {
  const auto ask = [&cluster = deps_.cluster](const auto& reply) {
    cluster.CallGroup(peers::Group::kHubs, peers::kFileVersion, {}, [reply](const peers::Responses& hubs) {
      const auto has_responded = [](const auto& hub) {
        return hub.second.ok() || absl::IsUnimplemented(hub.second.status());
      };
      reply(std::ranges::any_of(hubs, has_responded));
    });
  };
  return deps_.waiter.Await<bool>(kLoopRespondsWithin, ask).value_or(false);
}

bool ClusterNode::HasApiWrite() {
  const schema::Position head = deps_.store.head();
  if (head != searched_ && identity::FindsApiWrite(deps_.config.storage.state_dir).value_or(true)) {
    return true;
  }
  searched_ = head;
  return false;
}

absl::Status ClusterNode::Yield(const std::string& node_uid, const std::string& cluster_id) {
  AURORA_RETURN_IF_ERROR(
      identity::BeginSwitch(deps_.config.storage.state_dir, {node_uid, cluster_id, identity::kThroughBucket}));
  OnLoop(&cluster::Cluster::Restart);
  return absl::OkStatus();
}

// A node without these two settings could not join. The others are left to each node, so that they can be unset.
void ClusterNode::UpdateIdentity(v1::BucketIdentity& identity) {
  const config::Config& config = deps_.config;
  identity.clear_settings();
  for (const auto& [key, value] :
       {std::pair("cluster.failover_mode", std::string(config::ToString(config.cluster.failover_mode))),
        {"cluster.label", config.cluster.label}}) {
    v1::ClusterSetting& setting = *identity.add_settings();
    setting.set_key(key);
    setting.set_value(value);
  }

  if (!config::HasOwnCa(config)) {
    return;
  }
  const auto enrolled = enrollment::ReadEnrolled(config::ClusterDir(config.storage.state_dir));
  if (!enrolled.ok()) {
    return;  // The status reports the damaged files.
  }
  if (identity.ca() != enrolled->ca) {
    identity.set_ca(enrolled->ca);
    identity.clear_ca_key();
  }

  // A hub that was a leaf until a moment ago lacks the key.
  const crypto::SealKeys keys(config.storage.encryption_key, config.storage.encryption_key_previous);
  if (const auto ca = enrollment::DecryptCaKey(enrolled->record.encrypted_ca_key(), enrolled->ca, keys); ca.ok()) {
    identity.set_ca_key(std::string(ca->key.Reveal()));
  }
}

absl::StatusOr<uint64_t> ClusterNode::ReadRevocations(const v1::BucketCoverage& known, uint64_t after,
                                                      v1::BucketRecords& out) {
  uint64_t position = std::max(after, CoveredPosition(known, deps_.store));
  for (bool is_done = false; !is_done;) {
    AURORA_ASSIGN_OR_RETURN(is_done, ReadFeed(deps_.waiter, deps_.store, store::Lane::kRevoke, position, out));
  }
  return position;
}

absl::StatusOr<bool> ClusterNode::EnforcesLoadedPolicy() {
  if (!loaded_.has_value()) {
    loaded_ = deps_.store.head();
  }
  const std::optional<rolepage::DataState> data = deps_.page.Data();
  return loaded_->seq == 0 ||
         (data.has_value() && data->applied.epoch == loaded_->epoch && data->applied.seq >= loaded_->seq);
}

void ClusterNode::Event(std::string_view severity, std::string_view type, const std::string& message) {
  log::Write(severity == "info" ? log::Level::kInfo : log::Level::kWarn, message, {{"event", type}});
  deps_.store.AppendEvent(std::string(severity), std::string(type), message);
}

}  // namespace aurora::bucket
