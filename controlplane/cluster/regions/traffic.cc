#include "controlplane/cluster/regions/traffic.h"

#include <algorithm>
#include <utility>

namespace aurora::regions {
namespace {

// A node that starts has the reports of its peers within this time.
constexpr Duration kPeersReportWithin = Duration::Seconds(5);
// When all nodes restart, a region that is this much faster than the primary does not keep the traffic.
constexpr Duration kClusterStartsWithin = Duration::Seconds(30);
// In a rolling restart, the report of the node that stops may overtake that of the node that has become ready.
constexpr Duration kShortestFailure = Duration::Seconds(1);
// The first reports after a start are incomplete, and those after a freeze are old.
constexpr Duration kReportsSettle = Duration::Seconds(3);
// The probes of all regions notice the start or the end of a provider's own outage within this time.
constexpr Duration kProbesAgreeWithin = Duration::Seconds(5);

}  // namespace

Traffic::Traffic(Instant now, Settings settings, Choice stored)
    : settings_(std::move(settings)),
      choice_(std::move(stored)),
      now_(now),
      awake_since_(now),
      verdict_(settings_.primary_region.empty() ? Verdict::kTakesTraffic : Verdict::kPassive) {
  ChoosePrimary();
}

void Traffic::Resume(Verdict verdict) {
  verdict_ = verdict;
  established_ = verdict == Verdict::kTakesTraffic && !primary_.empty() && primary_ == settings_.region;
}

void Traffic::Switch(const std::string& region, uint64_t unix_ms) {
  const bool is_setting = region == settings_.primary_region && !SettingsConflict();
  Adopt({std::max(choice_.version + 1, unix_ms), is_setting ? "" : region});
  ChoosePrimary();
}

void Traffic::Adopt(const Choice& choice) {
  if (choice > choice_) {
    choice_ = choice;
    covers_ = false;  // An operator need not wait until the region has been stable.
  }
}

void Traffic::ChoosePrimary() {
  // Two regions that each took the other for the primary would leave the traffic to each other.
  std::string primary = SettingsConflict() ? "" : settings_.primary_region;
  if (!choice_.region.empty() && !settings_.primary_region.empty()) {
    primary = choice_.region;
  }

  if (primary != primary_) {
    primary_ = std::move(primary);
    history_ = {};
    covers_ = false;
    established_ = !primary_.empty() && primary_ == settings_.region && taking_traffic_.HasLasted(now_, Duration());
  }
}

Report Traffic::OwnReport() const {
  Report report{.choice = choice_};
  if (settings_.witness) {
    return report;
  }

  report.settings[settings_.primary_region] = settings_.node_id;
  RegionState& state = report.regions[settings_.region];
  if (local_.ready) {
    const bool takes_traffic = verdict_ == Verdict::kTakesTraffic;
    state = {.ready = true,
             .has_provider = local_.has_provider,
             .has_remote_provider = local_.has_remote_provider,
             .takes_traffic = takes_traffic,
             .covers = covers_ && takes_traffic,
             .established = established_};
  }
  return report;
}

void Traffic::Step(Instant now, const Local& local, const Report& of_peers) {
  const bool was_frozen = now - std::exchange(now_, now) >= kReportLasts;
  if (was_frozen) {
    awake_since_ = now;
    history_ = {};
    established_ = false;
  }

  local_ = local;
  ready_.Observe(now, local.ready);
  Adopt(of_peers.choice);
  view_ = OwnReport();
  view_.Add(of_peers);
  ChoosePrimary();
  WatchProviders();

  if (primary_.empty()) {
    verdict_ = Verdict::kTakesTraffic;
  } else {
    verdict_ = primary_ == settings_.region ? DecideInPrimary(of_peers) : DecideInSecondary();
  }
  const auto serves_better = [](const auto& each) { return each.second.has_provider && each.second.takes_traffic; };
  if (LacksProviders(settings_.region) && std::ranges::any_of(view_.regions, serves_better)) {
    verdict_ = Verdict::kNoProvider;
  }

  taking_traffic_.Observe(now, local.ready && verdict_ == Verdict::kTakesTraffic);
  view_ = OwnReport();
  view_.Add(of_peers);
}

void Traffic::WatchProviders() {
  const bool one_is_reached =
      std::ranges::any_of(view_.regions, [](const auto& each) { return each.second.has_remote_provider; });
  std::erase_if(without_provider_, [this](const auto& each) { return !view_.regions.contains(each.first); });
  for (const auto& [region, state] : view_.regions) {
    without_provider_[region].Observe(now_, state.ready && !state.has_provider && one_is_reached);
  }
}

bool Traffic::LacksProviders(const std::string& region) const {
  const auto found = without_provider_.find(region);
  return found != without_provider_.end() && found->second.HasLasted(now_, kProbesAgreeWithin);
}

// The primary region yields only after a failure that it has noticed itself. A node that was merely cut off from it
// also reports that it covers, and must not draw all traffic to itself when it returns.
Verdict Traffic::DecideInPrimary(const Report& of_peers) {
  const bool works = view_.Of(primary_).has_provider;
  const bool hears_other_region = view_.regions.size() > 1;
  const bool peer_established = of_peers.Of(primary_).established;
  const bool covered = std::ranges::any_of(view_.regions, [this](const auto& each) {
    return each.first != primary_ && each.second.covers && CanServe(each.first);
  });
  history_.primary_serves.Observe(now_, works);
  history_.primary_fails.Observe(now_, !works);
  history_.uncovered.Observe(now_, works && hears_other_region && !covered);
  history_.peer_established.Observe(now_, works && peer_established);

  if (history_.primary_fails.HasLasted(now_, kShortestFailure)) {
    established_ = false;
  }
  established_ |= history_.primary_serves.HasLasted(now_, kStableAfter);
  established_ |= history_.uncovered.HasLasted(now_, kReportsSettle);
  established_ |= history_.peer_established.HasLasted(now_, kReportsSettle);

  if (established_ || peer_established) {
    return Verdict::kTakesTraffic;
  }
  if (!hears_other_region && now_ < awake_since_ + kPeersReportWithin) {
    return verdict_;
  }
  return covered ? Verdict::kPassive : Verdict::kTakesTraffic;
}

Verdict Traffic::DecideInSecondary() {
  const bool primary_serves = CanServe(primary_);
  const bool primary_takes_traffic = primary_serves && view_.Of(primary_).takes_traffic;
  history_.primary_has_served |= primary_serves;
  history_.primary_serves.Observe(now_, primary_serves);
  history_.primary_fails.Observe(now_, !primary_serves);
  history_.primary_takes_traffic.Observe(now_, primary_takes_traffic);

  // A primary region that has yet to start for the first time has not failed.
  const bool is_overdue = settings_.was_member && now_ >= awake_since_ + kClusterStartsWithin;
  if ((history_.primary_has_served || is_overdue) && history_.primary_fails.HasLasted(now_, kShortestFailure)) {
    covers_ = true;
  } else if (history_.primary_serves.HasLasted(now_, kStableAfter)) {
    covers_ = false;
  }
  if (covers_) {
    return Verdict::kTakesTraffic;
  }

  if (!local_.ready) {
    return Verdict::kPassive;  // The reports on which it could base another verdict may come with its readiness.
  }
  if (!primary_takes_traffic) {
    const bool awaits_reports = now_ < awake_since_ + kPeersReportWithin;
    const bool starts_with_primary = view_.regions.contains(primary_) && !ready_.HasLasted(now_, kPeersReportWithin);
    return awaits_reports || starts_with_primary ? verdict_ : Verdict::kTakesTraffic;
  }

  // Balancers need several checks to accept the primary region again.
  const bool had_traffic = taking_traffic_.HasLasted(history_.primary_takes_traffic.since(), kShortestFailure);
  const bool overlaps = had_traffic && !history_.primary_takes_traffic.HasLasted(now_, kOverlap);
  return overlaps ? Verdict::kTakesTraffic : Verdict::kPassive;
}

}  // namespace aurora::regions
