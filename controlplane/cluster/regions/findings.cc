#include "controlplane/cluster/regions/findings.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "shared/base/status.h"

namespace aurora::regions {
namespace {

std::string Shown(const std::string& region) {
  return region.empty() ? "(unset)" : region;
}

std::string RegionsWith(const Traffic& traffic, bool RegionState::* flag) {
  std::vector<std::string> names;
  for (const auto& [region, state] : traffic.view().regions) {
    if (state.*flag) {
      names.push_back(Shown(region));
    }
  }
  return absl::StrJoin(names, ", ");
}

std::string SettingsWarning(const Traffic& traffic) {
  std::vector<std::string> values;
  values.reserve(traffic.view().settings.size());
  for (const auto& [value, node_id] : traffic.view().settings) {
    values.push_back(absl::StrCat(node_id, " has ", Shown(value)));
  }
  return absl::StrCat("the nodes disagree about cluster.primary_region, so any region may take traffic: ",
                      absl::StrJoin(values, ", "));
}

// Returns "" if the primary region has the traffic and another one could take over.
std::string PrimaryWarning(const Traffic& traffic) {
  const std::string& primary = traffic.primary();
  const auto& regions = traffic.view().regions;
  if (!regions.contains(primary)) {
    return absl::StrCat("no node of the primary region ", primary, " is reachable, so the other regions take the ",
                        "traffic; if its nodes run, compare that name with their cluster.region");
  }
  if (!traffic.CanServe(primary)) {
    return absl::StrCat("no node of the primary region ", primary, " can serve, so the other regions take the traffic");
  }
  if (const std::string covering = RegionsWith(traffic, &RegionState::covers); !covering.empty()) {
    return absl::StrCat("traffic goes to ", covering, " until the primary region has been stable for a minute; ",
                        "`aurora-ctl failover region ", primary, "` returns it now");
  }

  const auto is_standby = [&](const auto& each) { return each.first != primary && traffic.CanServe(each.first); };
  if (std::ranges::none_of(regions, is_standby)) {
    return absl::StrCat("no other region is ready to take over from the primary region ", primary);
  }
  return "";
}

}  // namespace

std::string TrafficRegions(const Traffic& traffic) {
  return RegionsWith(traffic, &RegionState::takes_traffic);
}

std::vector<std::string> Warnings(const Traffic& traffic) {
  std::vector<std::string> warnings;
  if (traffic.view().settings.size() > 1) {
    warnings.push_back(SettingsWarning(traffic));
  }
  for (const auto& [region, state] : traffic.view().regions) {
    if (traffic.LacksProviders(region)) {
      warnings.push_back(absl::StrCat("region ", Shown(region), " reaches no provider, so its /traffic returns 503"));
    }
  }
  if (traffic.primary().empty()) {
    return warnings;
  }

  if (!traffic.choice().region.empty()) {
    warnings.push_back(absl::StrCat("an operator has made ", traffic.primary(), " the primary region; ",
                                    "`aurora-ctl failover region --reset` returns to cluster.primary_region"));
  }
  if (std::string warning = PrimaryWarning(traffic); !warning.empty()) {
    warnings.push_back(std::move(warning));
  }
  return warnings;
}

absl::Status CheckSwitch(const Traffic& traffic, const std::string& region) {
  if (traffic.settings().primary_region.empty()) {
    return FailedPrecondition(traffic.settings().node_id + " has no cluster.primary_region: set it on all nodes");
  }
  if (!region.empty() && !traffic.CanServe(region)) {
    return FailedPrecondition(
        absl::StrCat("no node of that region is ready and reaches a provider; regions with ready nodes: ",
                     RegionsWith(traffic, &RegionState::ready)));
  }
  return absl::OkStatus();
}

}  // namespace aurora::regions
