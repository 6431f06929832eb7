#include "controlplane/cluster/node/context.h"

#include <algorithm>
#include <chrono>

#include "aurora/v1/sync.pb.h"
#include "controlplane/gossip/driver/address.h"
#include "controlplane/gossip/wire/address.h"
#include "controlplane/policy/store/store.h"
#include "shared/log/log.h"

namespace aurora::cluster {
namespace {

std::vector<RingChange> StoredRing(const std::vector<identity::GossipKeyRecord>& records) {
  std::vector<RingChange> out;
  out.reserve(records.size());
  for (const identity::GossipKeyRecord& r : records) {
    out.push_back({static_cast<RingChange::Action>(r.action), r.fingerprint, r.key, r.unix_ms, r.node_uid});
  }
  return out;
}

// An operator who has set cluster.leaf_timeout relies on leaves stopping after it.
bool LeafServesStale(const config::Config& config) {
  const auto sets_timeout = [](const config::EffectiveValue& value) {
    return value.key == "cluster.leaf_timeout" && value.source != "default";
  };
  return config.cluster.stale_policy == config::StalePolicy::kServe &&
         std::ranges::none_of(config.values, sets_timeout);
}

}  // namespace

bool IsWildcard(const std::string& host) {
  const auto ip = gossipwire::ParseIp(host);
  return ip && gossip::IsWildcard(*ip);
}

int64_t WallMs() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch())
      .count();
}

bool IsLeafPeer(const streams::PeerState& peer) {
  return peer.hello != nullptr && peer.hello->leaf_timeout_ms() != 0;
}

NodeContext::NodeContext(ClusterDeps given)
    : deps(std::move(given)),
      settings(deps.config->cluster),
      leaf_serves_stale(LeafServesStale(*deps.config)),
      ring(settings.gossip_keys, StoredRing(deps.stored.gossip_keys)) {}

void NodeContext::TellAs(std::string_view severity, std::string_view type, const std::string& text) {
  severity == "info"      ? log::Info(text, {{"event", type}})
  : severity == "warning" ? log::Warn(text, {{"event", type}})
                          : log::Error(text, {{"event", type}});
  deps.store->AppendEvent(std::string(severity), std::string(type), text);
}

bool NodeContext::Leads() const {
  return settings.failover_mode != config::FailoverMode::kSingleNode;
}

bool NodeContext::Exclusive() const {
  return settings.failover_mode == config::FailoverMode::kActivePassive;
}

std::string NodeContext::NodeIdOf(const election::Uid& uid) const {
  if (uid == deps.node_uid) {
    return settings.node_id;
  }
  const streams::PeerState* peer = uid.empty() ? nullptr : links->Find(uid);
  return peer == nullptr ? uid : peer->node_id;
}

std::vector<std::string> NodeContext::LinkedUids() const {
  std::vector<std::string> uids;
  for (const streams::PeerState* peer : links->Peers()) {
    if (peer->up) {
      uids.push_back(peer->uid);
    }
  }
  return uids;
}

}  // namespace aurora::cluster
