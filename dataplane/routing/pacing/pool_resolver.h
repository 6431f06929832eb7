// PoolResolver: keeps the addresses of the providers that are pools.
// Thread: the loop's; pools() on any. Errors: if a name cannot be resolved, its last addresses stay.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/routing/pool/servers.h"
#include "shared/uv/resolver.h"

namespace aurora::pool {

class PoolResolver {
 public:
  using Published = std::shared_ptr<const Pools>;

  PoolResolver(uv::Loop& loop, std::function<void(const Published& pools)> changed)
      : loop_(loop), changed_(std::move(changed)) {}

  // Resolves the names that are new or due, and reviews the states of the servers.
  void Look(const model::Catalog& catalog, Instant now);
  Published pools() const;

 private:
  void OnResolved(model::Slot slot, const std::string& host, const absl::StatusOr<uv::Resolver::Addresses>& found);
  void Publish();

  uv::Loop& loop_;
  const std::function<void(const Published& pools)> changed_;
  std::optional<uv::Resolver> resolver_;  // it has threads, and most nodes have no pool
  Pools pools_;
  std::map<model::Slot, Instant> due_;
  mutable std::mutex mutex_;
  Published published_ = std::make_shared<Pools>();  // guarded by mutex_
};

}  // namespace aurora::pool
