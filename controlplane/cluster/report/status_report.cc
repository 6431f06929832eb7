#include "controlplane/cluster/report/status_report.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/hubs/capacity.h"
#include "controlplane/cluster/regions/findings.h"
#include "controlplane/cluster/roster/ready_nodes.h"
#include "controlplane/verdicts/members.h"
#include "controlplane/verdicts/status.h"

namespace aurora::cluster {
namespace {

using faults::Code;

constexpr size_t kProviderFindingsShown = 16;
constexpr const char* kAllMembersAreEmpty =
    "no member has the cluster's policy, because all have joined with empty disks: start a node that still has its "
    "disk. If there is none, restore a backup on this node or create a first key on it, and then restart it";

void AppendFindings(Code code, const std::set<std::string>& findings, faults::Faults& out) {
  size_t shown = 0;
  for (const std::string& finding : findings) {
    if (shown == kProviderFindingsShown) {
      const std::string more = std::to_string(findings.size() - shown);
      out.push_back({code, "and " + more + " more; see the metrics aurora_node_provider_*"});
      return;
    }
    out.push_back({code, finding});
    ++shown;
  }
}

// A heartbeat has one list of texts for the warnings about providers and for those about a node's disk or bucket.
bool IsAboutProvider(const std::string& warning) {
  return warning.starts_with("node") && warning.contains(" provider ");
}

// The cluster as the hub sees it, under the name of the leaf.
v1::GetClusterStatusResponse LeafStatus(const v1::GetClusterStatusResponse& own, v1::GetClusterStatusResponse of_hub) {
  verdicts::AdoptTexts(of_hub);
  of_hub.set_node_id(own.node_id());
  of_hub.set_node_name(own.node_name());
  of_hub.set_region(own.region());
  of_hub.set_zone(own.zone());
  of_hub.set_role(own.role());
  of_hub.set_converged(of_hub.converged() && own.converged());
  return of_hub;
}

std::map<uint32_t, std::string> RegionNames(const roster::ClusterView& view) {
  std::map<uint32_t, std::string> names;
  for (const roster::NodeView& node : view.nodes) {
    names.try_emplace(static_cast<uint32_t>(hubs::Hash(node.region)), node.region);
  }
  return names;
}

}  // namespace

// What a node has tried that has not joined, has not caught up, or has no hub. A rejection has a reason of its own.
std::vector<std::string> StatusReport::FailedAttempts() const {
  const replication::Replicator* const core = deps_.sync.core();
  if (core != nullptr && core->caught_up() && !(deps_.role.leaf() && deps_.role.CaughtUpHubs().empty())) {
    return {};
  }
  std::vector<std::string> attempts;
  for (const streams::DialFailure& failure : deps_.links.Failures()) {
    if (!streams::IsRefusal(failure.reason)) {
      attempts.push_back("cannot connect to " + failure.node_id + " at " + failure.address +
                         " (cluster.sync_bind_port, TCP): " + failure.message);
    }
  }
  if (deps_.role.nodes().size() == 1) {
    const gossip::GossipStats stats = deps_.gossip.Stats();
    for (const std::string& seed : stats.unreachable_seeds) {
      attempts.push_back("cannot reach the seed (cluster.seed_nodes, TCP) at " + seed);
    }
  }
  return attempts;
}

void StatusReport::AddProviderFindings(faults::Faults& found) const {
  std::set<std::string> unreachable;
  std::set<std::string> differences;
  std::set<std::string> warnings;
  const auto add = [&](const auto& more_faults, const auto& more_warnings) {
    unreachable.insert(more_faults.begin(), more_faults.end());
    for (const std::string& warning : more_warnings) {
      (IsAboutProvider(warning) ? differences : warnings).insert(warning);
    }
  };

  add(deps_.reach.faults(), deps_.reach.warnings());
  if (std::string own = deps_.warning(); !own.empty()) {
    warnings.insert(std::move(own));
  }
  for (const streams::PeerState* const peer : deps_.links.Peers()) {
    if (peer->up && peer->heartbeat != nullptr) {
      add(peer->heartbeat->provider_faults(), peer->heartbeat->provider_warnings());
    }
  }
  for (const auto& [node_id, entry] : deps_.role.directory().entries()) {
    if (entry.state == hubs::Directory::State::kAttached) {
      add(entry.leaf.provider_faults, entry.leaf.provider_warnings);
    }
  }

  AppendFindings(Code::kProviderUnreachable, unreachable, found);
  AppendFindings(Code::kProviderDiffers, differences, found);
  AppendFindings(Code::kNodeWarning, warnings, found);
}

std::vector<std::string> StatusReport::RegionWarnings() const {
  const bool has_primary = !deps_.self.settings.primary_region.empty();
  if (has_primary && !deps_.regions.IsEnabled()) {
    return {"cluster.primary_region has no effect unless cluster.failover_mode is active_active"};
  }

  std::vector<std::string> warnings = regions::Warnings(deps_.regions.core());
  if (const std::string silent = deps_.regions.SilentPeer(); has_primary && !silent.empty()) {
    warnings.push_back(silent + " does not follow cluster.primary_region: it is unreachable");
  }
  return warnings;
}

// The status of a leaf comes from its hub, which may have added all this already.
v1::GetClusterStatusResponse StatusReport::Completed(v1::GetClusterStatusResponse status) const {
  if (deps_.regions.IsEnabled() && !deps_.self.settings.primary_region.empty()) {
    status.set_primary_region(deps_.regions.core().primary());
    status.set_traffic_region(regions::TrafficRegions(deps_.regions.core()));
  }
  for (std::string& warning : RegionWarnings()) {
    if (std::count(status.warnings().begin(), status.warnings().end(), warning) == 0) {
      verdicts::AddFault({Code::kRegionTraffic, std::move(warning)}, status);
    }
  }
  verdicts::JudgeCluster(status);
  return status;
}

faults::Faults StatusReport::FaultsOf(const roster::ClusterView& view) const {
  faults::Faults found = view.reasons;
  if (deps_.sync.core() != nullptr && deps_.sync.core()->AllMembersAreEmpty()) {
    found.push_back({Code::kPolicyLost, kAllMembersAreEmpty});
  }
  AddProviderFindings(found);
  if (view.cluster_id.empty() && !deps_.self.settings.bootstrap_hint.empty()) {
    found.push_back({Code::kNotJoined, deps_.self.settings.bootstrap_hint});
  }
  faults::Append(view.reasons.empty() ? Code::kAddressUnusable : Code::kConnectionFailed, FailedAttempts(), found);

  if (std::string lost = deps_.role.LostWarning(); !lost.empty()) {
    found.push_back({Code::kLeavesLost, std::move(lost)});
  }
  faults::Append(Code::kNodeCordoned, roster::CordonWarnings(view), found);
  faults::Append(Code::kHubsOverloaded, hubs::CapacityWarnings(deps_.role.nodes(), RegionNames(view)), found);
  faults::Append(Code::kOtherCluster, deps_.gossip_watch.other_clusters(), found);

  // Such a seed is why a fresh node waits. A member works without it.
  for (const std::string& trouble : deps_.gossip_watch.seed_troubles()) {
    found.push_back({view.cluster_id.empty() ? Code::kConnectionFailed : Code::kAddressUnusable, trouble});
  }
  for (const roster::NodeView& node : view.nodes) {
    if (auto fault = roster::DataPlaneFault(node); fault.has_value() && fault->code == Code::kDataPlaneMissing) {
      found.push_back(*std::move(fault));
    }
    if (node.role == "leaf" && node.status == roster::Status::kFailed) {
      found.push_back({Code::kLeafFailed, "the leaf " + node.node_id + " has failed", node.node_id});
    }
  }
  return found;
}

v1::GetClusterStatusResponse StatusReport::OwnStatus() const {
  const roster::ClusterView view = deps_.role.ViewWithLeaves();
  const roster::NodeInfo& self = deps_.roster.self();
  v1::GetClusterStatusResponse out;
  out.set_enabled(true);
  out.set_cluster_id(view.cluster_id);
  out.set_node_id(self.node_id);
  out.set_node_name(self.node_name);
  out.set_region(self.region);
  out.set_zone(self.zone);
  out.set_failover_mode(self.failover_mode);
  out.set_node_count(view.node_count);
  out.set_healthy_count(view.healthy_count);

  const AdviceFacts facts = deps_.failover_report.Facts();
  if (const std::optional<faults::Fault> stop = ServiceStop(facts, view); stop.has_value()) {
    verdicts::AddFault(*stop, out);
  }
  for (const faults::Fault& fault : FaultsOf(view)) {
    verdicts::AddFault(fault, out);
  }
  deps_.failover_report.AddFailoverTo(facts, view, &out);
  for (std::string& warning : deps_.join_auth.JoinWarnings()) {
    verdicts::AddFault({Code::kOpenToJoin, std::move(warning)}, out);
  }

  out.set_converged(deps_.sync.Converged());
  out.set_max_lag_ms(std::max(view.max_lag_ms, deps_.sync.Lag().millis()));
  return out;
}

v1::ListNodesResponse StatusReport::OwnNodes() const {
  v1::ListNodesResponse out;
  const failover::FailoverView leads = deps_.failover.View();
  for (const roster::NodeView& node : deps_.role.ViewWithLeaves().nodes) {
    v1::ClusterNode* to = out.add_nodes();
    to->set_node_id(node.node_id);
    to->set_node_name(node.node_name);
    to->set_region(node.region);
    to->set_zone(node.zone);
    to->set_status(std::string(roster::Name(node.status)));
    to->set_role(node.role);
    to->set_data_plane(node.data_plane);
    to->set_drained(node.drained);
    if (node.cordoned) {
      to->set_cordoned(true);
    }
    if (!node.traffic_reason.empty()) {
      to->set_traffic_reason(node.traffic_reason);
    }
    to->set_advertise_url(node.advertise_url);
    to->set_gossip_addr(node.gossip_addr);
    to->set_sync_addr(node.sync_addr);
    if (node.last_heartbeat_ms > 0) {
      to->mutable_last_heartbeat()->set_seconds(node.last_heartbeat_ms / 1000);
      to->mutable_last_heartbeat()->set_nanos(static_cast<int32_t>(node.last_heartbeat_ms % 1000) * 1'000'000);
    }
    to->set_lag_ms(node.lag_ms);
    to->set_version(node.version);
    if (const hubs::Directory::Entry* leaf = deps_.role.directory().Find(node.node_id);
        leaf != nullptr && leaf->IsLost()) {
      to->set_may_serve_stale(true);
    }
    deps_.failover_report.AddFailoverTo(node, leads, to);
  }
  return out;
}

// A leaf knows only its own hubs, so it asks one. Without a response it shows what it knows.
void StatusReport::ReplyStatus(const admin::Reply<v1::GetClusterStatusResponse>& reply) {
  if (!deps_.role.leaf()) {
    reply(Completed(OwnStatus()));
    return;
  }
  deps_.questions.AskOwnHub(peers::kStatus.name, "", peers::kStatus.timeout, [this, reply](const auto& bytes) {
    v1::GetClusterStatusResponse of_hub;
    const bool has_response = bytes.ok() && of_hub.ParseFromString(*bytes);
    reply(Completed(has_response ? LeafStatus(OwnStatus(), of_hub) : OwnStatus()));
  });
}

// NOLINTBEGIN(clang-analyzer-cplusplus.NewDelete): The analyzer destroys a callback that is passed by value twice.
void StatusReport::ReplyNodes(const admin::Reply<v1::ListNodesResponse>& reply) {
  if (!deps_.role.leaf()) {
    reply(OwnNodes());
    return;
  }
  deps_.questions.AskOwnHub(peers::kNodes.name, "", peers::kNodes.timeout, [this, reply](const auto& bytes) {
    v1::ListNodesResponse of_hub;
    reply(bytes.ok() && of_hub.ParseFromString(*bytes) ? of_hub : OwnNodes());
  });
}
// NOLINTEND(clang-analyzer-cplusplus.NewDelete)

absl::StatusOr<std::vector<std::string>> StatusReport::LiveNodeIds() {
  std::vector<std::string> live =
      deps_.role.leaf() ? deps_.questions.RoutedNodes(Questions::Group::kAll, "") : std::vector<std::string>();
  const v1::ListNodesResponse own = OwnNodes();
  for (const v1::ClusterNode& node : own.nodes()) {
    if ((node.status() == "alive" || node.status() == "suspect") && node.role() != "guest" &&
        node.role() != "witness") {
      live.push_back(node.node_id());
    }
  }
  return live;
}

absl::StatusOr<v1::GetSyncStatusResponse> StatusReport::OwnSyncStatus() {
  v1::GetSyncStatusResponse out;
  out.set_enabled(true);
  const replication::Replicator* core = deps_.sync.core();
  if (core == nullptr) {
    return Unavailable("the store is not open yet; see `status` for the reason");
  }
  const auto number = [](auto n) { return static_cast<int64_t>(n); };
  out.set_caught_up(core->caught_up());
  out.set_admission(std::string(sync::NameOf(core->admission())));
  out.set_converged(deps_.sync.Converged());
  out.set_max_lag_ms(deps_.sync.Lag().millis());
  out.set_head(number(core->head()));
  out.set_epoch(std::to_string(deps_.self.epoch));
  const replication::Counters& counters = core->counters();
  out.set_rows_in(number(counters.rows_in));
  out.set_rows_out(number(counters.rows_out));
  out.set_conflicts(number(counters.conflicts));
  out.set_full_syncs(number(counters.full_syncs));
  out.set_digest_rounds(number(counters.digest_rounds));
  out.set_digest_differences(number(counters.digest_differences));
  std::map<std::string, std::string> trouble;
  for (const sync::ReplicateState& link : deps_.sync.links().Peers()) {
    trouble[link.uid] = link.up ? "" : link.trouble;
  }
  constexpr auto kBulk = replication::Lane::kBulk;
  std::vector<replication::PeerStatus> members = core->Peers(uv::Loop::Now());
  std::sort(members.begin(), members.end(),
            [](const auto& a, const auto& b) { return a.member.node_id < b.member.node_id; });
  for (const replication::PeerStatus& peer : members) {
    v1::SyncPeer* to = out.add_peers();
    to->set_node_id(peer.member.node_id);
    to->set_node_uid(peer.member.uid);
    to->set_streaming(peer.streaming);
    to->set_caught_up(peer.caught_up);
    to->set_serving(peer.serving);
    to->set_synced(peer.synced);
    to->set_lag_ms(peer.lag.millis());
    to->set_lag_entries(number(peer.lag_entries));
    to->set_behind_entries(number(peer.behind_entries));
    to->set_head(number(peer.head));
    to->set_cursor(number(peer.cursor[kBulk]));
    to->set_acked(number(peer.acked[kBulk]));
    to->set_enforced(peer.enforced[kBulk]);
    to->set_parked(number(peer.parked));
    const streams::Traffic traffic = deps_.sync.links().TrafficOf(peer.member.uid);
    to->set_bytes_in(number(traffic.bytes_in));
    to->set_bytes_out(number(traffic.bytes_out));
    to->set_trouble(trouble[peer.member.uid]);
    to->set_error(to->trouble());
    *to->mutable_verdict() = verdicts::JudgeSyncPeer(*to);
  }
  return out;
}

}  // namespace aurora::cluster
