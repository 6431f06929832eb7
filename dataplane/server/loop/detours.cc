#include "dataplane/server/loop/detours.h"

#include <map>
#include <utility>

#include "shared/uv/address.h"

namespace aurora::loop {
namespace {

std::map<uint64_t, const model::Provider*> PeersOf(const detours::Table& table) {
  std::map<uint64_t, const model::Provider*> peers;
  for (const auto& [provider, path] : table.paths) {
    for (const detours::Path::Hop& hop : path.hops) {
      peers.emplace(hop.peer->id, &hop.peer->address);
    }
  }
  return peers;
}

}  // namespace

void LoopDetours::Adopt(std::shared_ptr<const detours::Table> table, LoopState& loop) {
  if (!table->moves_lease) {
    for (const auto& [id, peer] : PeersOf(detours_.table())) {
      if (const auto address = uv::ParseIp(peer->host, peer->port); address.ok()) {
        former_peers_.Add(id, *address);
      }
    }
    for (const auto& [id, peer] : PeersOf(*table)) {
      former_peers_.Remove(id);
    }
  }
  detours_.Adopt(std::move(table));

  // An open breaker would send requests to a fallback model instead of a peer, and no response would ever close it.
  if (!detours_.troubled() || loop.context.snapshot == nullptr) {
    return;
  }
  for (const model::Provider& provider : loop.context.snapshot->catalog->providers) {
    const detours::Path* const path = detours_.FindLost(provider.name);
    if (path != nullptr && path->HasConfirmedHop()) {
      loop.health.Succeeded({provider});
    }
  }
}

}  // namespace aurora::loop
