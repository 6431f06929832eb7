// Choices: which nodes a rehearsal stops, for the names that an operator has given, or for each single failure.
// Thread: pure. Errors: NotFound and InvalidArgument name the field, its value and what is allowed.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "controlplane/cluster/outage/topology.h"

namespace aurora::outage {

inline constexpr std::string_view kProvider = "provider";
inline constexpr std::string_view kModel = "model";
inline constexpr std::string_view kNode = "node";
inline constexpr std::string_view kZone = "zone";
inline constexpr std::string_view kRegion = "region";

struct Choice {
  std::string_view kind;
  std::string name;
  NodeIds lost = {};
  int similar = 0;  // further leaves of its zone
};

// A zone is named as "region/zone", or by its own name, which then means it in all regions.
absl::StatusOr<NodeIds> NodesCalled(const Topology& topology, std::string_view kind, const std::string& name);

// One leaf stands for the others of its zone. A zone or region is left out if an earlier choice has the same nodes.
std::vector<Choice> SingleFailures(const Topology& topology, const std::set<std::string>& kinds);

}  // namespace aurora::outage
