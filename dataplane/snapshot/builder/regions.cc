#include "dataplane/snapshot/builder/regions.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "aurora/v1/policy.pb.h"
#include "shared/base/status.h"

namespace aurora::snapshot {

bool UsedIn(const RegionNames& only_in, std::string_view region) {
  return only_in.empty() || std::any_of(only_in.begin(), only_in.end(), [region](const std::string& name) {
           return absl::EqualsIgnoreCase(Absl(name), Absl(region));
         });
}

void AddRegions(const RegionNames& only_in, std::string* list) {
  for (const std::string& name : only_in) {
    const std::vector<std::string> there = absl::StrSplit(Absl(*list), ", ", absl::SkipEmpty());
    if (std::find(there.begin(), there.end(), name) == there.end()) {
      *list += (list->empty() ? "" : ", ") + name;
    }
  }
}

bool IsElsewhere(std::string_view spec, std::string_view region, StringMap<std::string>& elsewhere) {
  v1::ProviderSpec provider;
  if (!provider.ParseFromArray(spec.data(), static_cast<int>(spec.size())) || !provider.enabled() ||
      UsedIn(provider.only_in_regions(), region)) {
    return false;
  }
  std::string regions;
  AddRegions(provider.only_in_regions(), &regions);
  for (const std::string& model : provider.models()) {
    elsewhere.emplace(model, regions);
  }
  elsewhere.insert_or_assign(provider.name() + "/", std::move(regions));
  return true;
}

}  // namespace aurora::snapshot
