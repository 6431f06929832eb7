#include "dataplane/routing/reach_driver/inventory.h"

#include <algorithm>
#include <string>

#include "dataplane/routing/detours/table.h"
#include "dataplane/routing/health/ids.h"
#include "shared/base/lower_case.h"
#include "shared/config/hostport.h"

namespace aurora::reach {
namespace {

Scope ScopeOf(const config::Config& config) {
  const config::Cluster& cluster = config.cluster;
  switch (cluster.provider_forwarding) {
    case config::ProviderForwarding::kOff:
      return Scope::kNone;
    case config::ProviderForwarding::kRegion:
      return Scope::kRegion;
    case config::ProviderForwarding::kAny:
      return Scope::kAny;
    case config::ProviderForwarding::kAuto:
      break;
  }

  // A request that has arrived encrypted must not begin to travel in clear. Moving the lease adds no such hop.
  const bool would_expose = config.server.tls.enabled() && !cluster.tls.enabled();
  return would_expose && cluster.failover_mode != config::FailoverMode::kActivePassive ? Scope::kNone : Scope::kRegion;
}

std::string OriginOf(const model::Provider& server) {
  return (server.tls ? "https://" : "http://") + Utf8ToLower(server.host) + ":" + std::to_string(server.port);
}

uint64_t IdentityOf(const model::Provider& provider) {
  const provider::TypeInfo& type = provider::InfoOf(provider.type);
  std::string url = OriginOf(provider) + provider.base_path;
  url += provider::VersionPath(type, provider.base_path);
  return health::IdBelow(health::IdBelow(0, type.name), url);
}

// The path of a service may hold a secret, so no report depends on it.
void AddServices(std::span<const Service> services, Inventory& inventory) {
  for (const Service& service : services.first(std::min(services.size(), kServicesMax))) {
    const model::Provider& server = *service.server;
    inventory.defined[server.name] = {.identity = health::IdBelow(0, OriginOf(server)),
                                      .loopback = config::IsLoopbackHost(server.host),
                                      .is_service = true};
    inventory.labels[server.name] = service.label;
  }
}

}  // namespace

Settings SettingsOf(const config::Config& config) {
  return {.node_id = config.cluster.node_id,
          .scope = ScopeOf(config),
          .moves_lease = config.cluster.failover_mode == config::FailoverMode::kActivePassive,
          .peer_tls = config.cluster.tls.enabled(),
          .needs_provider = config.cluster.provider_forwarding != config::ProviderForwarding::kOff,
          .forwards = config.cluster.passive_behavior == config::PassiveBehavior::kForward};
}

Inventory InventoryOf(const model::Catalog& catalog, std::span<const Service> services) {
  Inventory inventory;
  AddServices(services, inventory);
  for (const model::Provider& provider : catalog.providers) {
    inventory.defined[provider.name] = {.identity = IdentityOf(provider),
                                        .type = provider.type,
                                        .loopback = config::IsLoopbackHost(provider.host),
                                        .from_settings = provider.from_environment};
    if (provider.models.empty()) {
      inventory.unlisted.insert(provider.name);
    }
  }

  for (const model::Model& model : catalog.models) {
    if (!model.enabled || model.provider_index >= catalog.providers.size()) {
      continue;
    }
    const std::string& provider = catalog.providers[model.provider_index].name;
    inventory.defined[provider].models.push_back(detours::ModelHash(model.id));
    if (!model.registered) {
      inventory.unlisted.erase(provider);
    }
  }
  for (auto& [name, definition] : inventory.defined) {
    std::ranges::sort(definition.models);
  }

  for (const auto& [name, regions] : catalog.elsewhere) {
    if (name.ends_with('/')) {
      inventory.excluded.insert(name.substr(0, name.size() - 1));
    } else if (catalog.aliases.contains(name) || name.ends_with('*')) {
      inventory.restricted_aliases.push_back(detours::ModelHash(name));
    }
  }
  std::ranges::sort(inventory.restricted_aliases);
  return inventory;
}

}  // namespace aurora::reach
