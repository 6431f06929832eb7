#include "controlplane/cluster/regions/reports.h"

#include <algorithm>
#include <utility>

namespace aurora::regions {
namespace {

// A node that changes its role or its hubs closes its streams, and keeps serving.
constexpr Duration kReportOutlastsStream = Duration::Seconds(3);

}  // namespace

void Report::Add(const Report& other) {
  for (const auto& [name, state] : other.regions) {
    if (regions.size() < kRegionsMax || regions.contains(name)) {
      RegionState& sum = regions[name];
      sum.ready |= state.ready;
      sum.has_provider |= state.has_provider;
      sum.has_remote_provider |= state.has_remote_provider;
      sum.takes_traffic |= state.takes_traffic;
      sum.covers |= state.covers;
      sum.established |= state.established;
    }
  }

  for (const auto& [value, node_id] : other.settings) {
    if (settings.size() < kRegionsMax) {
      std::string& lowest = settings.try_emplace(value, node_id).first->second;
      lowest = std::min(lowest, node_id);
    }
  }
  choice = std::max(choice, other.choice);
}

RegionState Report::Of(const std::string& region) const {
  const auto found = regions.find(region);
  return found == regions.end() ? RegionState() : found->second;
}

void PeerReports::OnReport(Instant now, const std::string& uid, bool from_leaf, Report report) {
  entries_[uid] = {std::move(report), from_leaf, now + kReportLasts};
}

void PeerReports::OnStreamEnd(Instant now, const std::string& uid) {
  if (const auto found = entries_.find(uid); found != entries_.end()) {
    found->second.until = std::min(found->second.until, now + kReportOutlastsStream);
  }
}

void PeerReports::Expire(Instant now) {
  std::erase_if(entries_, [now](const auto& each) { return each.second.until <= now; });
}

Report PeerReports::OfAll() const {
  Report sum;
  for (const auto& [uid, entry] : entries_) {
    sum.Add(entry.report);
  }
  return sum;
}

Report PeerReports::OfLeaves() const {
  Report sum;
  for (const auto& [uid, entry] : entries_) {
    if (entry.from_leaf) {
      sum.Add(entry.report);
    }
  }
  return sum;
}

}  // namespace aurora::regions
