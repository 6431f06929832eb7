#include "dataplane/routing/pool/servers.h"

#include <algorithm>
#include <utility>

#include "dataplane/routing/health/affinity.h"

namespace aurora::pool {
namespace {

// The nearest server that is not overloaded. The lightest one never is.
const std::shared_ptr<Server>& HomeOf(const Pool::Request& request, const Servers& servers) {
  constexpr double kOverload = 1.25;
  double load = 0;
  double requests = 0;
  for (const auto& server : servers) {
    load += static_cast<double>(server->load());
    requests += static_cast<double>(server->requests());
  }
  const double one_request = std::max(static_cast<double>(request.load), load / std::max(requests, 1.0));
  const double bound = kOverload * load / static_cast<double>(servers.size()) + one_request;
  return *std::ranges::min_element(servers, {}, [&](const auto& server) {
    return std::pair(server->requests() > 1 && static_cast<double>(server->load()) > bound,
                     health::DistanceOf(request.conversation, server->address(), 1));
  });
}

const std::shared_ptr<Server>& LighterOfTwo(const Servers& servers, Rng& rng) {
  const size_t first = rng.Below(servers.size());
  const size_t second = (first + 1 + rng.Below(servers.size() - 1)) % servers.size();
  return servers[servers[second]->load() < servers[first]->load() ? second : first];
}

}  // namespace

void Server::Failed(bool unreachable, Instant now) {
  probe_at_ = now + kProbeEvery;
  failures_ = unreachable ? kFailuresMax : std::min(failures_ + 1, kFailuresMax);
}

Lease::Lease(std::shared_ptr<Server> server, int64_t load, Instant now) : server_(std::move(server)), load_(load) {
  ++server_->requests_;
  server_->load_ += load_;
  server_->probe_at_ = now + Server::kProbeEvery;
}

Lease::~Lease() {
  --server_->requests_;
  server_->load_ -= load_;
}

Pool Pool::WithAddresses(std::vector<std::string> addresses) const {
  std::ranges::sort(addresses);
  addresses.erase(std::unique(addresses.begin(), addresses.end()), addresses.end());
  Pool next{provider, host};
  for (std::string& address : addresses) {
    const auto known = std::ranges::lower_bound(servers, address, {}, &Server::address);
    if (known != servers.end() && (*known)->address() == address) {
      next.servers.push_back(*known);
    } else {
      next.servers.push_back(std::make_shared<Server>(std::move(address)));
    }
  }
  return next;
}

std::unique_ptr<Lease> Pool::Choose(const Request& request, Instant now, Rng& rng) const {
  Servers best;
  int least = INT32_MAX;
  for (const auto& server : servers) {
    const bool unfit = request.tried.empty() ? !server->Usable(now) : server->down();  // a retry is no probe
    const bool tried = std::ranges::find(request.tried, server) != request.tried.end();
    const bool full = request.concurrency > 0 && server->requests() >= request.concurrency;
    const int flaws = (unfit ? 4 : 0) + (tried ? 2 : 0) + (full ? 1 : 0);
    if (flaws < least) {
      least = flaws;
      best.clear();
    }
    if (flaws == least) {
      best.push_back(server);
    }
  }
  return std::make_unique<Lease>(request.conversation != 0 ? HomeOf(request, best) : LighterOfTwo(best, rng),
                                 request.load, now);
}

size_t Pool::Working(std::span<const std::shared_ptr<Server>> tried) const {
  return static_cast<size_t>(std::ranges::count_if(servers, [tried](const auto& server) {
    return !server->down() && std::ranges::find(tried, server) == tried.end();
  }));
}

const Pool* PoolOf(const Pools* pools, const model::Provider& provider) {
  if (!provider.pool || pools == nullptr) {
    return nullptr;
  }
  const auto found = pools->find(provider.slot);
  const bool known = found != pools->end() && found->second.host == provider.host && !found->second.servers.empty();
  return known ? &found->second : nullptr;
}

}  // namespace aurora::pool
