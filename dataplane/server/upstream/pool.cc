#include "dataplane/server/upstream/pool.h"

#include <algorithm>
#include <utility>

#include "dataplane/server/loop/failover.h"
#include "shared/log/log.h"

namespace aurora::upstream {
namespace {

// What is no provider comes first: probes, peers, files that clients name, the active node, the control plane.
constexpr uint32_t kOthers = 6;
static_assert(kServiceSlot + kOthers == 0 && kProbeSlot + kOthers == 1 && detours::kPeerSlot + kOthers == 2 &&
              model::kFileSlot + kOthers == 3 && loop::kPeerSlot + kOthers == 4 && model::kNoSlot + kOthers == 5);

constexpr Duration kSlowDial = Duration::Millis(500);

}  // namespace

bool IsPeer(const model::Provider& provider) {
  return provider.slot == loop::kPeerSlot || provider.slot == detours::kPeerSlot;
}

UpstreamPool::~UpstreamPool() {
  for (const auto& connection : all_) {
    connection->Shut();
  }
}

std::unique_ptr<model::Provider> ServiceAt(const model::Provider& provider, std::string host) {
  if (host.empty()) {
    return nullptr;
  }
  auto service = std::make_unique<model::Provider>(provider);
  service->slot = kServiceSlot;
  service->authority = host;
  service->host = std::move(host);
  return service;
}

uint32_t UpstreamPool::TargetOf(const model::Provider& provider) {
  const uint32_t index = provider.slot + kOthers;  // wraps for the others
  if (index >= targets_.size()) {
    targets_.resize(index + 1);
  }
  if (targets_[index] == nullptr) {
    targets_[index] = std::make_unique<Target>();
    if (index >= kOthers) {
      targets_[index]->provider = provider.name;
      targets_[index]->metrics = &loop_.metrics.Provider(provider);
    }
  }
  Target& target = *targets_[index];
  if (target.host != provider.host || target.port != provider.port || target.tls != provider.tls ||
      target.ca_file != provider.ca_file) [[unlikely]] {
    if (provider.slot == detours::kPeerSlot) {
      return index;  // All peers share one target, as the servers of a pool do.
    }
    target.host = provider.host;
    target.port = provider.port;
    target.tls = provider.tls;
    target.ca_file = provider.ca_file;
    ++target.generation;
    while (!target.idle.empty()) {
      Close(*target.idle.back());
    }
  }
  return index;
}

absl::StatusOr<std::shared_ptr<tls::ClientContext>> UpstreamPool::Trust(
    const std::string& ca_file) {
  if (const auto known = trust_.find(ca_file); known != trust_.end()) {
    return known->second;
  }
  auto made = tls::ClientContext::Create({.ca_file = ca_file});
  if (!made.ok()) {
    return made.status();
  }
  trust_[ca_file] = *made;
  return *std::move(made);
}

void UpstreamPool::Prepare(const model::Catalog& catalog) {
  for (const model::Provider& provider : catalog.providers) {
    if (provider.tls) {
      if (const auto context = Trust(provider.ca_file); !context.ok()) {
        log::Error("cannot set up TLS for a provider",
                   {{"provider", provider.name}, {"error", context.status()}});
      }
    }
  }
}

UpstreamConnection* UpstreamPool::Take(const model::Provider& provider, bool fresh,
                                       UpstreamUser& user, bool* reused, std::string* problem,
                                       std::string_view address) {
  *reused = false;
  const uint32_t index = TargetOf(provider);
  Target& target = *targets_[index];
  target.used = true;
  const std::string_view name = provider.slot == detours::kPeerSlot ? provider.authority : address;
  const auto server = name.empty() ? 0 : static_cast<uint32_t>(std::hash<std::string_view>()(name));
  if (server != 0) [[unlikely]] {
    const auto found = std::find_if(target.idle.rbegin(), target.idle.rend(),
                                    [server](const UpstreamConnection* idle) { return idle->server_ == server; });
    fresh = fresh || found == target.idle.rend();
    if (!fresh) {
      std::rotate(target.idle.rbegin(), found, found + 1);
    }
  }
  if (!fresh && !target.idle.empty()) {
    UpstreamConnection* connection = target.idle.back();
    // A request that was sent to a node that has died may not be sent again, so a closed connection is not used.
    if (connection->to_peer_ && connection->ended()) [[unlikely]] {
      Close(*connection);
      return Take(provider, /*fresh=*/true, user, reused, problem, address);
    }
    target.idle.pop_back();
    connection->Lease(user);
    *reused = true;
    if (target.metrics != nullptr) {
      target.metrics->connections_reused.Add();
    }
    return connection;
  }
  target.dials_since = std::min(target.dials_since, loop_.context.now);
  std::shared_ptr<tls::ClientContext> trust;
  if (IsPeer(provider)) {
    trust = peer_trust_;
    if (provider.tls && trust == nullptr) {
      *problem = "cluster.tls is not loaded";
      return nullptr;
    }
  } else if (provider.tls) {
    auto context = Trust(provider.ca_file);
    if (!context.ok()) {
      *problem = Std(context.status().message());
      return nullptr;
    }
    trust = *std::move(context);
  }
  if (target.metrics != nullptr) {
    target.metrics->connections_opened.Add();
  }
  all_.push_back(std::make_unique<UpstreamConnection>(loop_, *this, index));
  UpstreamConnection& connection = *all_.back();
  connection.owner_index_ = static_cast<uint32_t>(all_.size() - 1);
  connection.generation_ = target.generation;
  connection.server_ = server;
  connection.Start(provider, user, std::move(trust), address);
  return &connection;
}

void UpstreamPool::Release(UpstreamConnection& connection) {
  Target& target = *targets_[connection.pool_index()];
  if (connection.generation_ != target.generation ||
      target.idle.size() >= loop_.options.upstream_idle_max || loop_.draining) {
    Close(connection);
    return;
  }
  connection.Idle();
  target.idle.push_back(&connection);
}

void UpstreamPool::Close(UpstreamConnection& connection) {
  if (connection.state_ == UpstreamConnection::State::kClosed) {
    return;
  }
  if (connection.state_ == UpstreamConnection::State::kIdle) {
    auto& idle = targets_[connection.pool_index()]->idle;
    idle.erase(std::find(idle.begin(), idle.end(), &connection));
  }
  connection.Shut();
  const uint32_t hole = connection.owner_index_;
  std::unique_ptr<UpstreamConnection> gone = std::move(all_[hole]);
  if (hole + 1 != all_.size()) {
    all_[hole] = std::move(all_.back());
    all_[hole]->owner_index_ = hole;
  }
  all_.pop_back();
  loop_.loop.Retire(std::move(gone));
}

void UpstreamPool::Sweep() {
  const Instant oldest = loop_.context.now - loop_.options.upstream_idle_timeout;
  for (const auto& target : targets_) {
    while (target != nullptr && !target->idle.empty() &&
           target->idle.front()->idle_since() < oldest) {
      Close(*target->idle.front());
    }
    if (target != nullptr && !target->provider.empty() && loop_.context.detours != nullptr) {
      Report(*target);
    }
  }

  // It goes backwards, because a connection that ends moves the last one into its place.
  for (size_t i = all_.size(); i-- > 0;) {
    if (i < all_.size() && all_[i]->awaits_ack_ && !all_[i]->to_peer_) {
      all_[i]->CheckSend();
    }
  }
}

Instant UpstreamPool::NextExpiry() const {
  Instant expiry = Instant::Never();
  for (const auto& target : targets_) {
    if (target != nullptr && !target->idle.empty()) {
      expiry = std::min(expiry, target->idle.front()->idle_since() + loop_.options.upstream_idle_timeout);
    }
  }
  return expiry;
}

void UpstreamPool::Report(Target& target) {
  if (std::exchange(target.used, false)) {
    loop_.context.detours->observer().Used(target.provider);
  }
  if (target.dials_since <= loop_.context.now - kSlowDial) {
    target.dials_since = Instant::Never();
    Suspect(target);
  }
}

void UpstreamPool::Suspect(const Target& target) {
  if (loop_.context.detours != nullptr && !target.provider.empty()) {
    loop_.context.detours->Suspect(target.provider, loop_.context.now);
  }
}

void UpstreamPool::OnSilence(const UpstreamConnection& connection) {
  const Target& target = *targets_[connection.pool_index()];
  for (UpstreamConnection* const idle : std::vector(target.idle)) {
    if (idle != &connection && idle->server_ == connection.server_) {
      Close(*idle);
    }
  }
  Suspect(target);
}

void UpstreamPool::CountFailure(uint32_t pool_index, exchange::UpstreamFailure failure) {
  if (loop::ProviderMetrics* metrics = targets_[pool_index]->metrics; metrics != nullptr) {
    metrics->connect_failures[static_cast<size_t>(failure)].Add();
  }
}

void UpstreamPool::CountRetry(const model::Provider& provider, size_t reason) {
  loop_.metrics.Provider(provider).retries[reason].Add();
}

size_t UpstreamPool::idle_count() const {
  size_t count = 0;
  for (const auto& target : targets_) {
    count += target == nullptr ? 0 : target->idle.size();
  }
  return count;
}

}  // namespace aurora::upstream
