#include "controlplane/cluster/node/region_driver.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/node/region_codec.h"
#include "controlplane/cluster/node_db/election_thread.h"
#include "controlplane/cluster/regions/findings.h"
#include "shared/log/log.h"
#include "shared/rolepage/boottime.h"
#include "shared/rolepage/control_page.h"

namespace aurora::cluster {
namespace {

using regions::Verdict;
using rolepage::Diversion;

constexpr Duration kRegionStep = Duration::Millis(100);
constexpr Duration kRegionIdleStep = Duration::Seconds(1);
constexpr Duration kRegionStoreRetry = Duration::Seconds(30);
constexpr Duration kRegionEventDelay = Duration::Seconds(1);
// A restart of this process moves no traffic. A node that stays without it cannot know whether another region serves.
constexpr uint64_t kDiversionLastsNs = 10'000'000'000;
constexpr uint64_t kRegionFrozenNs = 3'000'000'000;

Diversion DiversionOf(Verdict verdict) {
  switch (verdict) {
    case Verdict::kPassive:
      return Diversion::kPassiveRegion;
    case Verdict::kNoProvider:
      return Diversion::kNoProvider;
    case Verdict::kTakesTraffic:
      break;
  }
  return Diversion::kNone;
}

regions::Settings RegionSettingsOf(const NodeContext& node) {
  return {.node_id = node.settings.node_id,
          .region = node.settings.region,
          .primary_region = node.settings.primary_region,
          .witness = node.settings.role == config::ClusterRole::kWitness,
          .was_member = !node.deps.cluster_id.empty()};
}

// A data plane without a report, such as an older one, is assumed to reach its providers.
regions::Local ReachedProviders(const std::string& encoded) {
  v1::ReachReport report;
  if (encoded.empty() || !report.ParseFromString(encoded)) {
    return {.has_provider = true};
  }

  regions::Local local;
  for (const v1::ReachReport::Provider& provider : report.providers()) {
    local.has_provider |= provider.reached();
    local.has_remote_provider |= provider.reached() && !provider.loopback() && provider.doubt() == 0;
  }
  return local;
}

}  // namespace

RegionDriver::RegionDriver(NodeContext& node)
    : node_(node),
      traffic_(uv::Loop::Now(), RegionSettingsOf(node),
               ReadRegionChoice(node.deps.config->storage.state_dir, node.deps.cluster_id)),
      timer_(*node.deps.loop, [this] { Step(); }),
      local_(ReachedProviders("")),
      stored_(traffic_.choice()) {}

void RegionDriver::Start() {
  if (!IsEnabled()) {
    return;
  }
  if (ReadLocal().ready) {
    const bool diverted = node_.deps.page->diversion(rolepage::BoottimeNs()) != Diversion::kNone;
    traffic_.Resume(diverted ? Verdict::kPassive : Verdict::kTakesTraffic);
  }
  Step();
}

void RegionDriver::OnReport(const streams::PeerState& peer, const std::string& bytes) {
  if (std::optional<regions::Report> report = DecodeRegionReport(bytes); report.has_value() && IsEnabled()) {
    reports_.OnReport(uv::Loop::Now(), peer.uid, IsLeafPeer(peer), *std::move(report));
  }
}

void RegionDriver::OnStreamEnd(const std::string& uid) {
  reports_.OnStreamEnd(uv::Loop::Now(), uid);
  sent_.erase(uid);
}

regions::Local RegionDriver::ReadLocal() {
  if (std::exchange(reach_version_, node_.reach.version()) != node_.reach.version()) {
    local_ = ReachedProviders(node_.reach.report());
  }
  const rolepage::DataState data = node_.deps.page->Data().value_or(rolepage::DataState());
  local_.ready = data.ready && !data.draining && data.tick_ns + kRegionFrozenNs > rolepage::BoottimeNs();
  return local_;
}

bool RegionDriver::NeedsReports() const {
  const regions::Report& view = traffic_.view();
  const bool some_node_has_primary = view.settings.size() > view.settings.count("");
  const auto is_elsewhere = [this](const streams::PeerState* peer) {
    return peer->up && peer->hello != nullptr && peer->hello->region() != node_.settings.region;
  };
  return some_node_has_primary || view.regions.size() > 1 || std::ranges::any_of(node_.links->Peers(), is_elsewhere);
}

void RegionDriver::Step() {
  if (node_.leaving) {
    return;
  }

  const Instant now = uv::Loop::Now();
  reports_.Expire(now);
  traffic_.Step(now, ReadLocal(), reports_.OfAll());
  node_.deps.page->SetDiversion(DiversionOf(traffic_.verdict()), rolepage::BoottimeNs() + kDiversionLastsNs);

  if (traffic_.choice() != stored_ && now >= store_at_ && !node_.roster->cluster_id().empty()) {
    StoreChoice([](const absl::Status& status) {
      if (!status.ok()) {
        log::Warn("the choice of the primary region is not stored", {{"why", std::string(status.message())}});
      }
    });
  }

  const bool needs_reports = NeedsReports();
  if (needs_reports) {
    SendReports();
    LogChanges();
  }
  timer_.Start(needs_reports ? kRegionStep : kRegionIdleStep);
}

// A change is sent at once. The repetitions show that this node is neither frozen nor cut off.
void RegionDriver::SendReports() {
  if (uv::Loop::Now() - sent_since_ >= regions::kReportInterval) {
    sent_since_ = uv::Loop::Now();
    sent_.clear();
  }

  regions::Report with_leaves = traffic_.OwnReport();
  with_leaves.Add(reports_.OfLeaves());
  v1::ControlFrame for_hubs;
  for_hubs.set_regions(EncodeRegionReport(with_leaves));
  v1::ControlFrame for_leaves;
  for_leaves.set_regions(EncodeRegionReport(traffic_.view()));

  for (const std::string& uid : node_.LinkedUids()) {
    const streams::PeerState* const peer = node_.links->Find(uid);
    const v1::ControlFrame& frame = peer != nullptr && IsLeafPeer(*peer) ? for_leaves : for_hubs;
    if (sent_[uid] != frame.regions()) {
      sent_[uid] = frame.regions();
      node_.links->Send(uid, frame);
    }
  }
}

void RegionDriver::StoreChoice(std::function<void(const absl::Status&)> done) {
  const regions::Choice& choice = traffic_.choice();
  auto write = [state_dir = node_.deps.config->storage.state_dir, cluster_id = node_.roster->cluster_id(),
                choice](identity::ElectionDb&) { return WriteRegionChoice(state_dir, cluster_id, choice); };
  auto written = [this, mailbox = node_.deps.mailbox, choice, done = std::move(done)](const absl::Status& status) {
    done(status);
    // If the mailbox is full, the write is repeated.
    if (status.ok()) {
      (void)mailbox->Post([this, choice] {
        stored_ = choice;
        store_at_ = Instant();
      });
    }
  };

  store_at_ = uv::Loop::Now() + kRegionStoreRetry;
  node_.deps.election->Submit(std::move(write), std::move(written));
}

void RegionDriver::Switch(const std::string& region, const admin::Reply<v1::SwitchRegionResponse>& reply) {
  if (!IsEnabled()) {
    reply(FailedPrecondition("only active_active has a primary region; in active_passive use `failover to`"));
    return;
  }
  if (node_.leaving || node_.roster->cluster_id().empty()) {
    reply(Unavailable("this node is shutting down, or has not joined a cluster"));
    return;
  }
  if (absl::Status status = regions::CheckSwitch(traffic_, region); !status.ok()) {
    reply(std::move(status));
    return;
  }

  traffic_.Switch(region, static_cast<uint64_t>(WallMs()));
  v1::SwitchRegionResponse response;
  response.set_primary_region(traffic_.primary());
  if (!traffic_.CanServe(traffic_.primary()) || traffic_.view().settings.size() > 1) {
    response.add_warnings("other regions keep taking traffic; `aurora-ctl status` shows why");
  }
  if (const roster::ClusterView view = node_.roster->View(uv::Loop::Now()); view.healthy_count < view.node_count) {
    response.add_warnings("nodes that are unreachable now follow the switch when they return");
  }

  StoreChoice([reply, response](const absl::Status& status) {
    if (status.ok()) {
      reply(response);
    } else {
      reply(WithContext("the switch is in effect, but this node has not stored it", status));
    }
  });
  Step();
}

void RegionDriver::LogChanges() {
  const std::string current = regions::TrafficRegions(traffic_);
  regions_differ_.Observe(uv::Loop::Now(), !current.empty() && current != logged_regions_);
  if (!regions_differ_.HasLasted(uv::Loop::Now(), kRegionEventDelay)) {
    return;
  }

  logged_regions_ = current;
  const std::string& primary = traffic_.primary();
  const bool avoids_primary = !primary.empty() && !traffic_.view().Of(primary).takes_traffic;
  node_.Tell(/*warning=*/avoids_primary, "traffic_region_changed",
             "traffic goes to " + current + (avoids_primary ? ", and not to the primary region " + primary : ""));
}

std::vector<std::string> RegionDriver::Warnings() const {
  if (!IsEnabled() && !node_.settings.primary_region.empty()) {
    return {"cluster.primary_region has no effect unless cluster.failover_mode is active_active"};
  }

  std::vector<std::string> warnings = regions::Warnings(traffic_);
  const auto sends_no_reports = [this](const streams::PeerState* peer) {
    return peer->up && uv::Loop::Now() - peer->since > regions::kReportLasts && !reports_.Has(peer->uid);
  };

  const std::vector<const streams::PeerState*> peers = node_.links->Peers();
  const auto silent = std::ranges::find_if(peers, sends_no_reports);
  if (silent != peers.end() && !node_.settings.primary_region.empty()) {
    warnings.push_back((*silent)->node_id +
                       " does not follow cluster.primary_region: it is unreachable, or runs a version before 0.5.0");
  }
  return warnings;
}

// The status of a leaf comes from its hub, which may have added all this already.
void RegionDriver::AddTo(v1::GetClusterStatusResponse& status) const {
  if (IsEnabled() && !node_.settings.primary_region.empty()) {
    status.set_primary_region(traffic_.primary());
    status.set_traffic_region(regions::TrafficRegions(traffic_));
  }
  for (std::string& warning : Warnings()) {
    if (std::count(status.warnings().begin(), status.warnings().end(), warning) == 0) {
      status.add_warnings(std::move(warning));
    }
  }
}

admin::Reply<v1::GetClusterStatusResponse> RegionDriver::AddingStatus(
    admin::Reply<v1::GetClusterStatusResponse> reply) const {
  return [this, reply](absl::StatusOr<v1::GetClusterStatusResponse> status) {
    if (status.ok()) {
      AddTo(*status);
    }
    reply(std::move(status));
  };
}

void RegionDriver::AddTo(ClusterNumbers& numbers) const {
  if (!IsEnabled() || !NeedsReports()) {
    return;
  }

  numbers.primary_region = traffic_.primary();
  if (!numbers.primary_region.empty()) {
    numbers.region_takes_traffic[numbers.primary_region] = false;  // The series must not vanish with the region.
  }
  for (const auto& [region, state] : traffic_.view().regions) {
    numbers.region_takes_traffic[region] = state.takes_traffic;
  }
}

}  // namespace aurora::cluster
