#include "dataplane/snapshot/builder/hosting.h"

#include <algorithm>
#include <array>
#include <fstream>
#include <utility>

#include "shared/config/stored/write_file.h"

namespace aurora::snapshot {
namespace {

// A line of the file has one of these words and a name.
constexpr std::array kHostingSets = {std::pair{"known_server", &HostingFindings::known_servers},
                                     std::pair{"configured", &HostingFindings::configured},
                                     std::pair{"with_costs", &HostingFindings::with_costs}};

// The URL of a cloud is the customer's own in any case.
bool MayBeOwnServer(const model::Provider& provider) {
  using enum model::ProviderType;
  if (std::ranges::contains(std::array{kAzure, kBedrock, kVertex, kCloudflare}, provider.type)) {
    return false;
  }
  const std::string_view vendor_url = provider::InfoOf(provider.type).base_url;
  return !(std::string(vendor_url) + "/").contains("//" + provider.host + "/");
}

}  // namespace

// Ollama writes "library", and LM Studio "organization_owner".
bool IsOwnerOfKnownServer(std::string_view owner) {
  constexpr auto kOwners =
      std::to_array<std::string_view>({"vllm", "sglang", "llamacpp", "library", "organization_owner", "lmdeploy",
                                       "tensorrt_llm", "xinference", "koboldcpp", "tabbyAPI"});
  return std::ranges::contains(kOwners, owner);
}

std::string ServerOf(const model::Provider& provider) {
  return provider.name + "@" + provider.authority;
}

model::Hosting HostingOf(const model::Provider& provider, const HostingFindings& findings) {
  using enum model::Hosting;
  if (provider.hosting == kOwn || provider.hosting == kVendor) {
    return provider.hosting;
  }
  if (provider::InfoOf(provider.type).self_hosted || provider.client_credential || !MayBeOwnServer(provider)) {
    return kByType;
  }
  if (findings.known_servers.contains(ServerOf(provider))) {
    return kOwn;
  }
  const bool is_older =
      provider.from_environment ? findings.configured.contains(provider.name) : provider.hosting == kUndecided;
  return is_older && !findings.with_costs.contains(provider.name) ? kUndecided : kByType;
}

std::optional<HostingFindings> LoadHosting(const std::string& state_dir) {
  std::ifstream file(state_dir + "/hosting");
  if (!file) {
    return std::nullopt;
  }
  HostingFindings findings;
  for (std::string word, name; file >> word >> name;) {
    for (const auto& [label, set] : kHostingSets) {
      if (word == label) {
        (findings.*set).insert(name);
      }
    }
  }
  return findings;
}

absl::Status SaveHosting(const std::string& state_dir, const HostingFindings& findings) {
  std::string text;
  for (const auto& [label, set] : kHostingSets) {
    for (const std::string& name : findings.*set) {
      text.append(label).append(" ").append(name).append("\n");
    }
  }
  return config::ReplaceFile(state_dir + "/hosting", text);
}

}  // namespace aurora::snapshot
