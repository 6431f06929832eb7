#include "dataplane/server/loop/detours.h"

#include <algorithm>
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

void Watch(const detours::Table& table, FormerPeers& watched) {
  for (const auto& [id, peer] : PeersOf(table)) {
    if (const auto address = uv::ParseIp(peer->host, peer->port); address.ok()) {
      watched.Add(id, *address);
    }
  }
}

}  // namespace

bool LoopDetours::WatchesAlways(uint64_t peer_id) const {
  const detours::Path* const current = detours_.table().outdated ? detours_.FindCurrentPolicy() : nullptr;
  return current != nullptr &&
         std::ranges::any_of(current->hops, [peer_id](const auto& hop) { return hop.peer->id == peer_id; });
}

void LoopDetours::Adopt(std::shared_ptr<const detours::Table> table, LoopState& loop) {
  if (!table->moves_lease) {
    Watch(detours_.table(), former_peers_);
  }
  if (table->outdated) {
    Watch(*table, former_peers_);
  } else if (!table->moves_lease) {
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
