// View: all that one node knows about which nodes reach which providers. The Monitor keeps it up to date, and paths.h
// and findings.h draw their conclusions from it. Source: docs/internals/reach.md. Thread: values.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/routing/reach/peer_ports.h"
#include "dataplane/routing/reach/reachability.h"
#include "dataplane/routing/reach/report.h"

namespace aurora::reach {

// Which peers may serve this node's requests.
enum class Scope : uint8_t { kNone, kRegion, kAny };

// How far this node is behind the policy of its cluster.
enum class Lag : uint8_t {
  kNone,
  kBehind,   // It may lack keys that other nodes have.
  kOverdue,  // That has lasted for so long that the status names the node.
};

struct Settings {
  std::string node_id;
  Scope scope = Scope::kRegion;
  bool moves_lease = false;  // active_passive
  bool peer_tls = false;
  bool needs_provider = true;  // False: a node without any provider is meant to be so.
  bool forwards = true;        // cluster.passive_behavior = forward
};

using Names = std::set<std::string, std::less<>>;

// The providers and services of this node's settings and policy.
struct Inventory {
  ByName<Definition> defined;
  Names unlisted = {};  // The list of models of these has never been read.
  Names excluded = {};  // only_in_regions keeps these from this node.
  Names unusable = {};  // These are stored, but this node cannot load them, for example without the encryption key.
  // The sorted detours::ModelHash of the aliases of which only_in_regions keeps a target from this node.
  std::vector<uint32_t> restricted_aliases = {};
  ByName<std::string> labels = {};  // What operators call each service, such as "guardrail pii".

  bool operator==(const Inventory&) const = default;
};

struct View {
  std::string LabelOf(const std::string& provider) const {
    const auto found = inventory.labels.find(provider);
    return found == inventory.labels.end() ? "provider " + provider : found->second;
  }

  bool IsLoopback(std::string_view provider) const {
    const auto found = probed.find(provider);
    return inventory.defined.find(provider)->second.loopback ||
           (found != probed.end() && found->second.state().loopback);
  }

  // Returns true for one of this node's providers unless probes have yet to succeed.
  bool Reaches(std::string_view provider) const {
    const auto found = probed.find(provider);
    return found == probed.end() || found->second.state().reached;
  }

  // A stored provider that is merely absent has been deleted or disabled, and the peer has yet to learn that.
  bool Lacks(std::string_view provider, const ProviderReport& of_peer) const {
    if (inventory.defined.contains(provider) || inventory.excluded.contains(provider)) {
      return false;
    }
    return of_peer.definition.from_settings || inventory.unusable.contains(provider);
  }

  // Returns the peer's report if it means the same remote server by this name, or one that this node lacks.
  const ProviderReport* Counterpart(std::string_view provider, const Peer& peer) const {
    const ProviderReport* const report = peer.report.Find(provider);
    if (report == nullptr || report->definition.loopback) {
      return nullptr;
    }
    const auto own = inventory.defined.find(provider);
    if (own == inventory.defined.end()) {
      return Lacks(provider, *report) ? report : nullptr;
    }
    return own->second.identity == report->definition.identity && !IsLoopback(provider) ? report : nullptr;
  }

  Settings settings;
  Inventory inventory = {};
  ByName<Reachability> probed = {};
  ByName<Instant> used = {};  // the providers that requests have needed recently, and when
  ByName<Peer> peers = {};    // by node id
  PeerPorts ports = {};
  Lag lag = Lag::kNone;
  bool outdated = false;  // The control plane has been missing for so long that the peers should serve instead.
};

inline bool HasWitnessed(const ProviderReport& of_peer, uint64_t doubt) {
  return of_peer.reached && doubt != 0 && std::ranges::count(of_peer.witnessed, doubt) > 0;
}

}  // namespace aurora::reach
