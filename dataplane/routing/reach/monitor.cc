#include "dataplane/routing/reach/monitor.h"

#include <algorithm>

#include "dataplane/routing/detours/detours.h"
#include "dataplane/routing/reach/paths.h"

namespace aurora::reach {
namespace {

constexpr int64_t kProbesMax = 64;
constexpr Duration kInUseFor = Duration::Seconds(600);
// Every node probes a service, which may be a small one. A request that cannot connect causes a probe at once.
constexpr Duration kServicePause = Duration::Seconds(60);

// Shortens a list to the room that is left in a report, and takes that room.
template <class Item>
void FitInto(size_t& room, std::vector<Item>& items) {
  items.resize(std::min(items.size(), room));
  room -= items.size();
}

}  // namespace

void Monitor::SetInventory(Inventory inventory) {
  if (inventory == view_.inventory) {
    return;
  }

  ByName<Reachability> probed;
  size_t count = 0;
  for (const auto& [provider, definition] : inventory.defined) {
    const bool is_beyond_limit = !definition.is_service && ++count > kProvidersMax;
    if (is_beyond_limit || definition.loopback) {
      continue;
    }
    const auto known = view_.probed.find(provider);
    const bool same = known != view_.probed.end() && view_.inventory.defined[provider].identity == definition.identity;
    const Duration pause = definition.is_service ? kServicePause : Reachability::kUsualPause;
    probed.emplace(provider, same ? known->second : Reachability(pause));
  }
  view_.probed = std::move(probed);
  view_.inventory = std::move(inventory);
  changed_ = true;
}

void Monitor::SetPeer(const std::string& node_id, Peer peer) {
  view_.peers.insert_or_assign(node_id, std::move(peer));
  changed_ = true;
}

void Monitor::KeepPeers(const Names& node_ids) {
  changed_ |= std::erase_if(view_.peers, [&](const auto& peer) { return !node_ids.contains(peer.first); }) > 0;
}

void Monitor::SetReady(bool ready) {
  changed_ |= std::exchange(ready_, ready) != ready;
  has_been_ready_ = has_been_ready_ || ready;
}

void Monitor::SetActive(bool active) {
  changed_ |= std::exchange(active_, active) != active;
}

void Monitor::SetLag(Lag lag) {
  changed_ |= std::exchange(reported_lag_, lag) != lag;
}

void Monitor::SetControlPlane(bool runs, bool sees_others_serve) {
  changed_ |= std::exchange(has_control_plane_, runs) != runs;
  changed_ |= std::exchange(others_serve_, sees_others_serve) != sees_others_serve;
}

void Monitor::Suspect(std::string_view provider) {
  if (const auto found = view_.probed.find(provider); found != view_.probed.end()) {
    found->second.Suspect();
  }
}

void Monitor::Used(std::string_view provider, Instant now) {
  changed_ |= view_.used.insert_or_assign(std::string(provider), now).second;
}

void Monitor::OnResult(const Probe& probe, const ProbeResult& result, Instant now) {
  const auto found = view_.probed.find(probe.provider);
  if (found == view_.probed.end() || view_.inventory.defined[probe.provider].identity != probe.identity) {
    return;  // The provider has changed while it was probed.
  }
  const Reachability::State before = found->second.state();
  found->second.OnResult(now, result, rng_);
  changed_ |= found->second.state() != before;
}

void Monitor::OnPortResult(const model::Provider& address, const ProbeResult& result, Instant now) {
  changed_ |= view_.ports.OnResult(address.name, address.authority, result, now);
}

void Monitor::Expire(Instant now) {
  changed_ |= std::erase_if(view_.used, [now](const auto& use) { return now - use.second >= kInUseFor; }) > 0;
  changed_ |= !move_overdue_ && now >= move_due_;
  outdated_at_ = has_control_plane_ ? Instant::Never() : std::min(outdated_at_, now + kOutdatedAfter);
  const bool outdated = now >= outdated_at_;
  changed_ |= std::exchange(view_.outdated, outdated) != outdated;
  for (auto& [provider, reachability] : view_.probed) {
    const Reachability::State before = reachability.state();
    reachability.Tick(now, rng_);
    changed_ |= reachability.state() != before;
  }
}

void Monitor::WeighEvidence() {
  for (auto& [provider, reachability] : view_.probed) {
    Reachability::Evidence evidence;
    for (const auto& [node_id, peer] : view_.peers) {
      const ProviderReport* const report = view_.Counterpart(provider, peer);
      if (report == nullptr) {
        continue;
      }
      evidence.reached = evidence.reached || report->reached;
      evidence.witnessed = evidence.witnessed || HasWitnessed(*report, reachability.state().doubt);
      if (report->doubt != 0) {
        evidence.doubts.push_back(report->doubt);
      }
    }
    std::ranges::sort(evidence.doubts);
    reachability.SetEvidence(std::move(evidence));
  }
}

Report Monitor::MakeReport() const {
  Report report{.ready = ready_, .lags = view_.lag != Lag::kNone};
  size_t providers = 0;
  size_t models_left = kModelsMax;
  size_t witnessed_left = kWitnessedMax;
  for (const auto& [provider, definition] : view_.inventory.defined) {
    if (!definition.is_service && ++providers > kProvidersMax) {
      continue;
    }
    ProviderReport& out = report.providers[provider];
    out.definition = definition;
    out.definition.loopback = view_.IsLoopback(provider);
    out.reached = view_.Reaches(provider);
    if (const auto probed = view_.probed.find(provider); probed != view_.probed.end()) {
      const Reachability::State& state = probed->second.state();
      out.unsteady = state.unsteady;
      out.doubt = state.doubt;
      out.witnessed = state.witnessed;
    }
    FitInto(models_left, out.definition.models);
    FitInto(witnessed_left, out.witnessed);
  }

  report.restricted_aliases = view_.inventory.restricted_aliases;
  FitInto(models_left, report.restricted_aliases);
  for (const auto& [provider, at] : view_.used) {
    if (view_.settings.moves_lease && report.in_use.size() < kProvidersMax) {
      report.in_use.push_back(provider);
    }
  }
  for (const auto& [node_id, peer] : view_.peers) {
    if (view_.settings.moves_lease && view_.ports.Fault(node_id) != nullptr) {
      report.closed_ports.push_back(node_id);
    }
  }
  return report;
}

Conclusions Monitor::Conclude(Instant now) {
  detours::Table table = MakeTable(view_);

  // If the lease does not move, requests must not keep waiting for it, because a fallback model may serve them.
  const auto is_awaited = [this](const auto& path) {
    if (path.first == detours::kCurrentPolicy) {
      return !path.second.hops.empty();
    }
    return (path.second.lost || path.second.missing) && view_.used.contains(path.first);
  };
  const bool awaits_move = active_ && std::ranges::any_of(table.paths, is_awaited);
  move_due_ = awaits_move ? std::min(move_due_, now + detours::kWaitMax) : Instant::Never();
  move_overdue_ = now >= move_due_;
  if (move_overdue_) {
    table.paths.clear();
  }

  return {.report = MakeReport(),
          .table = std::make_shared<const detours::Table>(std::move(table)),
          .findings = Diagnose(view_),
          .successors = active_ ? Successors(view_) : std::vector<std::string>(),
          .startup_problem = has_been_ready_ ? "" : StartupProblem(view_),
          .leaves_balancer = others_serve_ && MustLeaveBalancer(view_)};
}

Outbox Monitor::Step(Instant now) {
  Outbox out;
  Expire(now);
  if (std::exchange(changed_, false)) {
    view_.lag = has_control_plane_ ? reported_lag_ : Lag::kBehind;  // No policy arrives without a control plane.
    view_.ports.SetAddresses(NeededPorts(view_));
    WeighEvidence();
    out.conclusions = Conclude(now);
  }
  if (view_.peers.empty()) {
    return out;
  }

  const int64_t running = std::ranges::count_if(view_.probed, [](const auto& each) { return each.second.probing(); });
  for (auto& [provider, reachability] : view_.probed) {
    if (running + std::ssize(out.probes) < kProbesMax && reachability.StartProbe(now)) {
      out.probes.push_back({provider, view_.inventory.defined[provider].identity});
    }
  }
  for (const std::string& node_id : view_.ports.StartProbes(now)) {
    out.port_probes.push_back(AddressOf(view_, node_id));
  }
  return out;
}

}  // namespace aurora::reach
