#include "dataplane/routing/pacing/pool_resolver.h"

#include <algorithm>
#include <utility>

#include "shared/log/log.h"
#include "shared/uv/address.h"

namespace aurora::pool {

void PoolResolver::Look(const model::Catalog& catalog, Instant now) {
  const auto is_gone = [&catalog](const auto& each) {
    return std::ranges::none_of(catalog.providers, [&each](const model::Provider& provider) {
      return provider.pool && provider.slot == each.first && provider.host == each.second.host;
    });
  };
  if (std::erase_if(pools_, is_gone) > 0) {
    Publish();
  }
  for (const auto& [slot, pool] : pools_) {
    pool.Review(now);
  }
  for (const model::Provider& provider : catalog.providers) {
    if (!provider.pool ||
        (!pools_.try_emplace(provider.slot, Pool{provider.name, provider.host}).second && now < due_[provider.slot])) {
      continue;
    }
    due_[provider.slot] = Instant::Never();
    if (!resolver_.has_value()) {
      resolver_.emplace(loop_);
    }
    resolver_->Resolve(provider.host, 0, [this, slot = provider.slot, host = provider.host](const auto& found) {
      OnResolved(slot, host, found);
    });
  }
}

void PoolResolver::OnResolved(model::Slot slot, const std::string& host,
                              const absl::StatusOr<uv::Resolver::Addresses>& found) {
  constexpr Duration kResolveEvery = Duration::Seconds(5);
  due_[slot] = uv::Loop::Now() + kResolveEvery;
  const auto pool = pools_.find(slot);
  if (pool == pools_.end() || pool->second.host != host || !found.ok() || found->empty()) {
    return;
  }
  // A server with addresses of both families must not count twice.
  const bool has_ipv4 = std::ranges::count(*found, AF_INET, &sockaddr_storage::ss_family) > 0;
  std::vector<std::string> addresses;
  for (const sockaddr_storage& address : *found) {
    if (address.ss_family == AF_INET || !has_ipv4) {
      addresses.push_back(uv::IpText(address));
    }
  }
  if (Pool next = pool->second.WithAddresses(std::move(addresses)); next.servers != pool->second.servers) {
    log::Info("the servers of a pool have changed", {{"provider", next.provider}, {"servers", next.servers.size()}});
    pool->second = std::move(next);
    Publish();
  }
}

void PoolResolver::Publish() {
  const auto pools = std::make_shared<const Pools>(pools_);
  changed_(pools);
  const std::lock_guard lock(mutex_);
  published_ = pools;
}

PoolResolver::Published PoolResolver::pools() const {
  const std::lock_guard lock(mutex_);
  return published_;
}

}  // namespace aurora::pool
