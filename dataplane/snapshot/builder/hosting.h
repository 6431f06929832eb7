// Hosting: decides whether a provider that does not declare it is self-hosted.
// Source: docs/reference/pricing.md#self-hosted-models. Thread: any; the functions with a `state_dir` block.
// Always: an address alone never makes a provider free, because clouds have private endpoints.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "dataplane/base/types/types.h"

namespace aurora::snapshot {

// What a node has found out about its providers. It is kept in the file `hosting` of state_dir.
struct HostingFindings {
  std::set<std::string> known_servers;  // ServerOf those whose list of models shows one

  // These are the names of providers at the node's upgrade to 0.7.0.
  std::set<std::string> configured;  // in its settings
  std::set<std::string> with_costs;  // in its request log
};

// Whether self-hosted servers write this as `owned_by` in their lists of models.
bool IsOwnerOfKnownServer(std::string_view owner);
// The provider's name and address, so that a finding ends when the provider is pointed elsewhere.
std::string ServerOf(const model::Provider& provider);

// Replaces Hosting::kByType and kUndecided by what the findings show. A stored provider arrives as kUndecided if an
// earlier version has set its URL.
model::Hosting HostingOf(const model::Provider& provider, const HostingFindings& findings);

// Absent: the file does not exist.
std::optional<HostingFindings> LoadHosting(const std::string& state_dir);
absl::Status SaveHosting(const std::string& state_dir, const HostingFindings& findings);

}  // namespace aurora::snapshot
