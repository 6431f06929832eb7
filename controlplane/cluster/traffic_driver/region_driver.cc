#include "controlplane/cluster/traffic_driver/region_driver.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/members/peers.h"
#include "controlplane/cluster/node_db/election_thread.h"
#include "controlplane/cluster/regions/findings.h"
#include "controlplane/cluster/traffic_driver/region_codec.h"
#include "controlplane/verdicts/actions.h"
#include "shared/log/log.h"
#include "shared/rolepage/boottime.h"
#include "shared/rolepage/control_page.h"
#include "shared/rolepage/control_writer.h"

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

regions::Settings RegionSettingsOf(const Self& self) {
  return {.node_id = self.settings.node_id,
          .region = self.settings.region,
          .primary_region = self.settings.primary_region,
          .witness = self.IsWitness(),
          .was_member = !self.first_cluster_id.empty()};
}

}  // namespace

RegionDriver::RegionDriver(Deps deps)
    : deps_(std::move(deps)),
      traffic_(uv::Loop::Now(), RegionSettingsOf(deps_.self),
               ReadRegionChoice(deps_.self.config.storage.state_dir, deps_.self.first_cluster_id)),
      timer_(deps_.loop, [this] { Step(); }),
      stored_(traffic_.choice()) {}

void RegionDriver::Start() {
  if (!IsEnabled()) {
    return;
  }
  if (deps_.decide(Scope::kPeers).region.ready) {
    const bool diverted = deps_.page.diversion(rolepage::BoottimeNs()) != Diversion::kNone;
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

bool RegionDriver::NeedsReports() const {
  const regions::Report& view = traffic_.view();
  const bool some_node_has_primary = view.settings.size() > view.settings.count("");
  const auto is_elsewhere = [this](const streams::PeerState* peer) {
    return peer->up && peer->hello != nullptr && peer->hello->region() != deps_.self.settings.region;
  };
  return some_node_has_primary || view.regions.size() > 1 || std::ranges::any_of(deps_.links.Peers(), is_elsewhere);
}

void RegionDriver::Step() {
  if (deps_.role.leaving()) {
    return;
  }

  const Instant now = uv::Loop::Now();
  reports_.Expire(now);
  traffic_.Step(now, deps_.decide(Scope::kPeers).region, reports_.OfAll());
  const Diversion diversion = traffic::DiversionOf(traffic_.verdict());
  deps_.writer.WriteTraffic({.diversion = {{diversion, rolepage::BoottimeNs() + kDiversionLastsNs}}});

  if (traffic_.choice() != stored_ && now >= store_at_ && !deps_.roster.cluster_id().empty()) {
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

  for (const std::string& uid : LinkedUids(deps_.links)) {
    const streams::PeerState* const peer = deps_.links.Find(uid);
    const v1::ControlFrame& frame = peer != nullptr && IsLeafPeer(*peer) ? for_leaves : for_hubs;
    if (sent_[uid] != frame.regions()) {
      sent_[uid] = frame.regions();
      deps_.links.Send(uid, frame);
    }
  }
}

void RegionDriver::StoreChoice(std::function<void(const absl::Status&)> done) {
  const regions::Choice& choice = traffic_.choice();
  auto write = [state_dir = deps_.self.config.storage.state_dir, cluster_id = deps_.roster.cluster_id(),
                choice](identity::ElectionDb&) { return WriteRegionChoice(state_dir, cluster_id, choice); };
  auto written = [this, mailbox = &deps_.mailbox, choice, done = std::move(done)](const absl::Status& status) {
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
  deps_.election.Submit(std::move(write), std::move(written));
}

void RegionDriver::Switch(const std::string& region, const admin::Reply<v1::SwitchRegionResponse>& reply) {
  if (!IsEnabled()) {
    reply(FailedPrecondition("only active_active has a primary region; in active_passive use `failover to`"));
    return;
  }
  if (deps_.role.leaving() || deps_.roster.cluster_id().empty()) {
    reply(Unavailable("this node is shutting down, or has not joined a cluster"));
    return;
  }
  if (absl::Status status = regions::CheckSwitch(traffic_, region); !status.ok()) {
    reply(std::move(status));
    return;
  }

  const std::string chosen_before = traffic_.choice().region;
  const std::string serving_before = regions::TrafficRegions(traffic_);
  traffic_.Switch(region, static_cast<uint64_t>(WallMs()));
  v1::SwitchRegionResponse response;
  const std::string& primary = traffic_.primary();
  const bool is_same = chosen_before == traffic_.choice().region && serving_before == primary;
  *response.mutable_result() = is_same ? verdicts::Unchanged(primary + " was the primary region already.")
                                       : verdicts::Changed(primary + " is the primary region.");
  response.set_primary_region(traffic_.primary());
  if (!traffic_.CanServe(traffic_.primary()) || traffic_.view().settings.size() > 1) {
    response.add_warnings("other regions keep taking traffic; `aurora-ctl status` shows why");
  }
  if (const roster::ClusterView view = deps_.roster.View(uv::Loop::Now()); view.healthy_count < view.node_count) {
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
  deps_.events.Tell(
      /*warning=*/avoids_primary, "traffic_region_changed",
      "traffic goes to " + current + (avoids_primary ? ", and not to the primary region " + primary : ""));
}

std::string RegionDriver::SilentPeer() const {
  for (const streams::PeerState* const peer : deps_.links.Peers()) {
    if (peer->up && uv::Loop::Now() - peer->since > regions::kReportLasts && !reports_.Has(peer->uid)) {
      return peer->node_id;
    }
  }
  return "";
}

}  // namespace aurora::cluster
