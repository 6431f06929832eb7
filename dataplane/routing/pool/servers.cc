#include "dataplane/routing/pool/servers.h"

#include <algorithm>
#include <climits>
#include <utility>

#include "dataplane/routing/health/affinity.h"

namespace aurora::pool {
namespace {

// A slow server has the weight 1.
constexpr uint32_t kWeightOfOthers = 5;

bool IsSlowServer(const std::shared_ptr<Server>& server) {
  return server->state() == State::kSlow;
}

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
    return std::pair(
        server->requests() > 1 && static_cast<double>(server->load()) > bound,
        health::DistanceOf(request.conversation, server->address(), IsSlowServer(server) ? 1 : kWeightOfOthers));
  });
}

const std::shared_ptr<Server>& LighterOfTwo(const Servers& servers, Rng& rng) {
  const size_t first = rng.Below(servers.size());
  const size_t second = (first + 1 + rng.Below(servers.size() - 1)) % servers.size();
  return servers[servers[second]->load() < servers[first]->load() ? second : first];
}

}  // namespace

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

// Only a response shows that a silent server works again, so it gets a request now and then.
std::unique_ptr<Lease> Pool::TakeProbe(const Request& request, Instant now) const {
  constexpr Duration kFirstAfter = Duration::Seconds(2);
  constexpr Duration kIntervalMin = Duration::Seconds(5);
  constexpr Duration kIntervalMax = Duration::Seconds(45);
  constexpr int kRequestsPerProbe = 100;
  constexpr int64_t kSmallLoad = 4000;

  for (const auto& server : servers) {
    if (!server->Overdue(now)) {
      continue;
    }
    int probes = server->probes_;
    const Duration waited = now - (probes == 0 ? server->silence_.DueOf(2) : server->probed_at_.load());
    const bool has_earned = ++server->passed_over_ >= kRequestsPerProbe || probes == 0;
    const Duration interval = probes == 0 ? kFirstAfter : has_earned ? kIntervalMin : kIntervalMax;

    // A long prompt would lose against the server that has it in its cache, and a request that cannot move would hang.
    if (waited < interval + (request.load > kSmallLoad ? kIntervalMin : Duration())) {
      continue;
    }
    const bool is_suitable = waited >= interval + kIntervalMax || (request.may_move && request.may_move());
    if (is_suitable && server->probes_.compare_exchange_strong(probes, probes + 1)) {
      server->probed_at_ = now;
      server->passed_over_ = 0;
      return std::make_unique<Lease>(server, request.load, probes + 1, now);
    }
  }
  return nullptr;
}

std::unique_ptr<Lease> Pool::Choose(const Request& request, Instant now, Rng& rng) const {
  Servers best;
  unsigned least = UINT_MAX;
  for (const auto& server : servers) {
    const bool overdue = server->Overdue(now);
    const bool is_retry = !request.tried.empty();

    // The worst flaw comes first. A retry is no probe, and should not meet a second silent server.
    unsigned flaws = 0;
    for (const bool has : {overdue && server->hung_, is_retry ? server->down() : !server->Usable(now), overdue,
                           std::ranges::contains(request.tried, server),
                           request.concurrency > 0 && server->requests() >= request.concurrency,
                           is_retry && now >= server->silence_.DueOf(1)}) {
      flaws = 2 * flaws + (has ? 1 : 0);
    }
    if (flaws < least) {
      least = flaws;
      best.clear();
    }
    if (flaws == least) {
      best.push_back(server);
    }
  }

  if (request.tried.empty() && request.needs_model && !best.front()->Overdue(now)) {
    if (std::unique_ptr<Lease> probe = TakeProbe(request, now)) {
      return probe;
    }
  }
  if (request.conversation != 0) {
    return std::make_unique<Lease>(HomeOf(request, best), request.load, /*probe=*/0, now);
  }
  if (!std::ranges::all_of(best, IsSlowServer) && !rng.OneIn(kWeightOfOthers)) {
    std::erase_if(best, IsSlowServer);
  }
  return std::make_unique<Lease>(LighterOfTwo(best, rng), request.load, /*probe=*/0, now);
}

size_t Pool::Working(std::span<const std::shared_ptr<Server>> tried) const {
  return static_cast<size_t>(std::ranges::count_if(servers, [tried](const auto& server) {
    return !server->down() && !server->left_out_ && !std::ranges::contains(tried, server);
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
