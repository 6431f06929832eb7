#include "dataplane/routing/reach/paths.h"

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>

namespace aurora::reach {
namespace {

// The peers' use counts too, because a former active node remembers what the new one has not been asked for yet.
Names ProvidersInUse(const View& view) {
  Names names;
  for (const auto& [provider, at] : view.used) {
    names.insert(provider);
  }
  for (const auto& [node_id, peer] : view.peers) {
    names.insert(peer.report.in_use.begin(), peer.report.in_use.end());
  }
  return names;
}

// Returns true if the peer reaches every provider in use that this node reaches.
bool Covers(const View& view, const Peer& peer, const Names& in_use) {
  return std::ranges::all_of(in_use, [&](const std::string& provider) {
    if (!view.inventory.defined.contains(provider) || !view.Reaches(provider)) {
      return true;
    }
    const ProviderReport* const report = peer.report.Find(provider);
    return report != nullptr && report->reached;
  });
}

std::string AuthorityOf(const Peer& peer) {
  return peer.host + ":" + std::to_string(peer.port);
}

bool IsInScope(const View& view, const Peer& peer) {
  return peer.same_region || view.settings.scope == Scope::kAny;
}

// A leaf does not know when its hubs lag, and a node that has a problem may not be storing new rows.
bool IsCertainlyCurrent(const Peer& peer) {
  const bool is_healthy = peer.report.ready && !peer.suspect && !peer.has_problem;
  return is_healthy && !peer.leaf && !peer.report.lags;
}

bool IsEligible(const View& view, const std::string& node_id, const Names& in_use) {
  const Peer& peer = view.peers.at(node_id);
  if (view.settings.scope == Scope::kNone || !peer.report.ready) {
    return false;
  }
  // Load balancers follow the lease, so it may also go to a node whose port is closed.
  if (view.settings.moves_lease) {
    return peer.can_lead && Covers(view, peer, in_use);
  }
  return view.ports.Fault(node_id) == nullptr;
}

// Returns true if an eligible peer may serve this provider's requests instead of this node.
bool Offers(const View& view, const Peer& peer, std::string_view provider) {
  const ProviderReport* const report = view.Counterpart(provider, peer);
  if (report == nullptr || !report->reached) {
    return false;
  }
  const bool defined = view.inventory.defined.contains(provider);
  if (defined && !view.probed.contains(provider)) {
    return false;
  }

  const bool in_scope = IsInScope(view, peer);
  if (!view.settings.moves_lease) {
    return in_scope;
  }
  // Any failover may take the lease to another region. But regions may have other providers on purpose.
  return !report->unsteady && (in_scope || defined);
}

std::shared_ptr<const detours::Peer> Describe(const View& view, const std::string& node_id, const Peer& peer) {
  auto out = std::make_shared<detours::Peer>();
  out->address = AddressOf(view, node_id);
  out->id = std::hash<std::string>()(out->address.authority);

  out->same_region = peer.same_region;
  out->has_problem = peer.has_problem;
  out->restricted_aliases = peer.report.restricted_aliases;
  out->has_all_providers = std::ranges::all_of(view.inventory.defined, [&peer](const auto& own) {
    return own.second.is_service || peer.report.providers.contains(own.first);
  });
  for (const auto& [provider, report] : peer.report.providers) {
    if (view.inventory.excluded.contains(provider)) {
      out->excluded.push_back({provider, report.definition.models});
    }
  }
  return out;
}

void AddHop(const View& view, const ProviderReport& of_peer, std::shared_ptr<const detours::Peer> peer,
            detours::Path& path) {
  bool confirmed = true;
  if (const auto own = view.probed.find(path.names.provider); own == view.probed.end()) {
    path.missing = path.unlisted = true;
  } else {
    const Reachability::State& state = own->second.state();
    // A list that the provider refuses to this node is no reason for a detour.
    const bool list_out_of_reach = !state.reached || (state.recently_lost && !view.settings.moves_lease);
    path.unlisted = list_out_of_reach && view.inventory.unlisted.contains(path.names.provider);
    path.lost = state.lost;
    path.verified = state.verified;
    confirmed = HasWitnessed(of_peer, state.doubt) || state.unanswered || (path.unlisted && !state.lost);
  }

  path.dialect = provider::InfoOf(of_peer.definition.type).dialect;
  if (path.unlisted && of_peer.definition.models.size() > path.names.models.size()) {
    path.names.models = of_peer.definition.models;
  }
  path.hops.push_back({std::move(peer), confirmed});
}

ByName<detours::Path> PathsThrough(const View& view, const Names& in_use, bool lagging) {
  ByName<detours::Path> paths;
  for (const auto& [node_id, peer] : view.peers) {
    if (peer.report.lags != lagging || !IsEligible(view, node_id, in_use)) {
      continue;
    }
    const std::shared_ptr<const detours::Peer> described = Describe(view, node_id, peer);
    for (const auto& [provider, report] : peer.report.providers) {
      if (Offers(view, peer, provider)) {
        detours::Path& path = paths[provider];
        path.names.provider = provider;
        AddHop(view, report, described, path);
      }
    }
  }
  return paths;
}

// Returns true if it is certain that the peer reaches the provider and this node does not.
bool Gains(const View& view, const Peer& peer, std::string_view provider) {
  if (!Offers(view, peer, provider)) {
    return false;
  }
  const auto own = view.probed.find(provider);
  return own == view.probed.end() ||
         (own->second.state().own_fault && HasWitnessed(*peer.report.Find(provider), own->second.state().doubt));
}

// What leaves report does not count. Each hub sees other leaves, so two hubs could trade the lease.
bool IsClosedToSomeHub(const View& view, const std::string& node_id) {
  return std::ranges::any_of(view.peers, [&node_id](const auto& peer) {
    return !peer.second.leaf && std::ranges::count(peer.second.report.closed_ports, node_id) > 0;
  });
}

// Returns true if the peer lacks a fault that makes this node a poor active node, whatever the providers.
bool IsFitterToLead(const View& view, const std::string& node_id) {
  if (!IsCertainlyCurrent(view.peers.at(node_id))) {
    return false;
  }
  const bool has_open_port = view.ports.Fault(node_id) == nullptr && !IsClosedToSomeHub(view, node_id);
  return view.lag == Lag::kOverdue || (has_open_port && IsClosedToSomeHub(view, view.settings.node_id));
}

// Returns the peers that may get the requests which this node would reject for lack of the latest policy.
std::vector<std::string> CurrentPeers(const View& view) {
  const Names in_use = ProvidersInUse(view);
  std::vector<std::string> hubs;
  std::vector<std::string> leaves;
  for (const auto& [node_id, peer] : view.peers) {
    // A request that goes to the wrong peer only gets the same rejection, but the lease must not move in vain.
    const bool suits =
        view.settings.moves_lease ? IsCertainlyCurrent(peer) : !peer.report.lags && IsInScope(view, peer);
    if (suits && IsEligible(view, node_id, in_use)) {
      (peer.leaf ? leaves : hubs).push_back(node_id);
    }
  }
  return hubs.empty() ? leaves : hubs;
}

// Only the name counts, because a client that the balancer had sent to the peer would get its server of that name.
bool CanReplace(const View& view, const Peer& peer, std::string_view provider) {
  const ProviderReport* const report = peer.report.Find(provider);
  return report != nullptr && (report->reached || !view.Reaches(provider));
}

void AddOffloadHop(std::string_view provider, const detours::Path::Hop& hop, detours::Table& table) {
  const std::string name = std::string(detours::kOffload).append(provider);
  const detours::Path first{.names = {name}, .lost = true};
  table.paths.try_emplace(name, first).first->second.hops.push_back(hop);
}

void AddOffloadHops(const View& view, const Peer& peer, const detours::Path::Hop& hop, detours::Table& table) {
  std::vector<std::string_view> providers;
  bool has_all_providers = true;
  for (const auto& [name, definition] : view.inventory.defined) {
    const bool can_replace = CanReplace(view, peer, name);
    if (!can_replace && definition.is_service) {
      return;  // Any request may need a guardrail.
    }
    if (can_replace && !definition.is_service) {
      providers.push_back(name);
    }
    has_all_providers = has_all_providers && can_replace;
  }

  if (has_all_providers) {
    AddOffloadHop("", hop, table);
  }
  // Whether a request may leave its region can depend on its model, which is known only after routing.
  if (!has_all_providers || !peer.same_region) {
    for (const std::string_view provider : providers) {
      AddOffloadHop(provider, hop, table);
    }
  }
}

void AddPathsToCurrentPolicy(const View& view, detours::Table& table) {
  detours::Path path{.names = {std::string(detours::kCurrentPolicy)}, .lost = true};
  for (const std::string& node_id : CurrentPeers(view)) {
    const Peer& peer = view.peers.at(node_id);
    path.hops.push_back({.peer = Describe(view, node_id, peer), .confirmed = true});
    if (table.outdated) {
      AddOffloadHops(view, peer, path.hops.back(), table);
    }
  }

  // A standby needs no hop, because it forwards to the active node.
  if (!path.hops.empty() || view.settings.moves_lease) {
    table.paths.emplace(detours::kCurrentPolicy, std::move(path));
  }
}

}  // namespace

model::Provider AddressOf(const View& view, const std::string& node_id) {
  const Peer& peer = view.peers.at(node_id);
  model::Provider address;
  address.name = node_id;
  address.slot = detours::kPeerSlot;
  address.tls = view.settings.peer_tls;
  address.timeouts.connect = Duration::Seconds(2);
  address.host = peer.host;
  address.port = peer.port;
  address.authority = AuthorityOf(peer);
  return address;
}

ByName<std::string> NeededPorts(const View& view) {
  const Settings& settings = view.settings;
  const bool sends_requests = settings.forwards || (!settings.moves_lease && settings.scope != Scope::kNone);

  ByName<std::string> addresses;
  for (const auto& [node_id, peer] : view.peers) {
    // Any hub may become the active node, whatever its region.
    const bool may_get_requests = settings.moves_lease ? !peer.leaf : IsInScope(view, peer);
    const bool listens = peer.report.ready && !peer.suspect;
    if (sends_requests && may_get_requests && listens) {
      addresses.emplace(node_id, AuthorityOf(peer));
    }
  }
  return addresses;
}

detours::Table MakeTable(const View& view) {
  detours::Table table;
  table.moves_lease = view.settings.moves_lease;
  table.outdated = view.outdated && !table.moves_lease;
  const Names in_use = ProvidersInUse(view);
  // A peer that lags may lack a new guardrail or a revocation, so it is the last resort.
  table.paths = PathsThrough(view, in_use, /*lagging=*/false);
  table.paths.merge(PathsThrough(view, in_use, /*lagging=*/true));

  if (view.lag != Lag::kNone && !view.peers.empty()) {
    AddPathsToCurrentPolicy(view, table);
  }
  return table;
}

bool MustLeaveBalancer(const View& view) {
  if (view.lag != Lag::kOverdue || view.settings.moves_lease || !CurrentPeers(view).empty()) {
    return false;
  }
  return std::ranges::any_of(
      view.peers, [](const auto& peer) { return peer.second.same_region && IsCertainlyCurrent(peer.second); });
}

std::vector<std::string> Successors(const View& view) {
  const Names in_use = ProvidersInUse(view);
  // The one that gains most comes first, so that the lease moves only once.
  std::vector<std::tuple<int64_t, bool, std::string>> ranked;
  for (const auto& entry : view.peers) {
    const Peer& peer = entry.second;
    if (!view.settings.moves_lease || !IsEligible(view, entry.first, in_use)) {
      continue;
    }
    const int64_t gained = std::ranges::count_if(in_use, [&](const auto& name) { return Gains(view, peer, name); });
    if (gained > 0 || IsFitterToLead(view, entry.first)) {
      ranked.emplace_back(-gained, !peer.same_region, entry.first);
    }
  }
  std::ranges::sort(ranked);

  std::vector<std::string> node_ids;
  node_ids.reserve(ranked.size());
  for (auto& entry : ranked) {
    node_ids.push_back(std::get<std::string>(std::move(entry)));
  }
  return node_ids;
}

}  // namespace aurora::reach
