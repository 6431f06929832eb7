#include "dataplane/main/hosting_survey.h"

#include <optional>
#include <string>
#include <utility>

#include "dataplane/telemetry/metering/earlier_run.h"
#include "shared/config/stored/write_file.h"
#include "shared/log/log.h"

namespace aurora::server {

snapshot::HostingFindings SurveyHosting(const config::Config& config) {
  if (std::optional<snapshot::HostingFindings> stored = snapshot::LoadHosting(config.storage.state_dir)) {
    return *std::move(stored);
  }

  snapshot::HostingFindings findings;
  if (const std::string traffic = config.storage.state_dir + "/traffic.db"; config::Exists(traffic)) {
    for (const config::ProviderConfig& provider : config.providers) {
      findings.configured.insert(provider.name);
    }
    if (auto with_costs = metering::LoadProvidersWithCosts(traffic); with_costs.ok()) {
      findings.with_costs = *std::move(with_costs);
    }
  }
  StoreHosting(config, findings);
  return findings;
}

void StoreHosting(const config::Config& config, const snapshot::HostingFindings& findings) {
  if (const absl::Status saved = snapshot::SaveHosting(config.storage.state_dir, findings); !saved.ok()) {
    log::Warn("which providers are self-hosted cannot be stored", {{"why", saved.ToString()}});
  }
}

}  // namespace aurora::server
