// UpstreamPool: the connections of one loop to all providers. The most recently used idle connection is taken first, as
// in nginx and Envoy. Thread: the loop's. Bounds: `upstream_idle_max` idle connections for each provider, closed after
// `upstream_idle_timeout`.
// Always: idle connections are read, so one that ends or receives unexpected bytes is removed before the next request.
// A connection is used only for the address and the trusted CAs for which it was made.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "dataplane/routing/detours/table.h"
#include "dataplane/server/loop/state.h"
#include "dataplane/server/upstream/connection.h"
#include "dataplane/server/upstream/dns_cache.h"
#include "shared/base/string_map.h"

namespace aurora::upstream {

inline constexpr model::Slot kProbeSlot = detours::kPeerSlot - 1;
inline constexpr model::Slot kServiceSlot = kProbeSlot - 1;

// Returns what UpstreamPool::Take needs to reach another service of the provider's cloud. Null: `host` is "".
std::unique_ptr<model::Provider> ServiceAt(const model::Provider& provider, std::string host);

// Returns true if the provider stands for another node.
bool IsPeer(const model::Provider& provider);

class UpstreamPool {
 public:
  explicit UpstreamPool(loop::LoopState& loop) : loop_(loop), dns_(loop.loop) {}
  ~UpstreamPool();

  // Returns a connection for `user`. `*reused`: it can be written at once; otherwise OnUpstreamReady/Failed follows.
  // Null: TLS cannot be set up, and `*problem` says why. `address`: the server of a pool; "": any.
  UpstreamConnection* Take(const model::Provider& provider, bool fresh, UpstreamUser& user,
                           bool* reused, std::string* problem, std::string_view address = {});
  void Release(UpstreamConnection& connection);
  void Close(UpstreamConnection& connection);

  // Loads the trusted CAs before the first request needs them.
  void Prepare(const model::Catalog& catalog);
  // Sets the CA and certificate for connections to other nodes; null: plain connections.
  void SetPeerTrust(std::shared_ptr<tls::ClientContext> trust) { peer_trust_ = std::move(trust); }
  // Closes connections that were idle for too long or are dead, and reports which providers are in use or do not
  // accept connections. Call it every second.
  void Sweep();
  // Returns when Sweep can first close a connection, provided that all are idle. Never(): there is none.
  Instant NextExpiry() const;
  void OnConnected(uint32_t pool_index) { targets_[pool_index]->dials_since = Instant::Never(); }
  void OnConnectFailed(uint32_t pool_index) { Suspect(*targets_[pool_index]); }
  // The provider no longer acknowledges packets on this connection, so the idle ones beside it are discarded.
  void OnSilence(const UpstreamConnection& connection);
  void CountFailure(uint32_t pool_index, exchange::UpstreamFailure failure);
  void CountRetry(const model::Provider& provider, size_t reason);

  DnsCache& dns() { return dns_; }
  // For names that clients choose. They can neither fill the providers' cache nor keep its resolver busy.
  DnsCache& file_dns() {
    constexpr size_t kNamesMax = 1024;
    if (file_dns_ == nullptr) {
      file_dns_ = std::make_unique<DnsCache>(loop_.loop, kNamesMax);
    }
    return *file_dns_;
  }
  size_t connection_count() const { return all_.size(); }
  size_t idle_count() const;
  size_t idle_to(const model::Provider& provider) { return targets_[TargetOf(provider)]->idle.size(); }

 private:
  struct Target {
    std::string provider;  // "": it is none
    std::string host;
    uint16_t port = 0;
    bool tls = false;
    std::string ca_file;
    uint32_t generation = 0;
    bool used = false;                       // since the last Sweep
    Instant dials_since = Instant::Never();  // the first attempt to connect since the last one that succeeded
    loop::ProviderMetrics* metrics = nullptr;
    std::vector<UpstreamConnection*> idle;  // the most recently used last
  };
  uint32_t TargetOf(const model::Provider& provider);
  void Report(Target& target);
  void Suspect(const Target& target);
  absl::StatusOr<std::shared_ptr<tls::ClientContext>> Trust(const std::string& ca_file);

  loop::LoopState& loop_;
  DnsCache dns_;
  std::unique_ptr<DnsCache> file_dns_;  // null: no client has named a file yet
  // first those that are no providers, then those of the providers by slot
  std::vector<std::unique_ptr<Target>> targets_;
  std::shared_ptr<tls::ClientContext> peer_trust_;
  std::vector<std::unique_ptr<UpstreamConnection>> all_;
  StringMap<std::shared_ptr<tls::ClientContext>> trust_;
};

}  // namespace aurora::upstream
