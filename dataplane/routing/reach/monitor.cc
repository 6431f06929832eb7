#include "dataplane/routing/reach/monitor.h"

#include <algorithm>

#include "dataplane/routing/detours/detours.h"
#include "dataplane/routing/reach/paths.h"

namespace aurora::reach {
namespace {

constexpr int64_t kProbesMax = 64;
constexpr Duration kInUseFor = Duration::Seconds(600);
constexpr Duration kClosedPortShownFor = Duration::Seconds(60);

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
    if (++count > kProvidersMax || definition.loopback) {
      continue;
    }
    const auto known = view_.probed.find(provider);
    const bool same = known != view_.probed.end() && view_.inventory.defined[provider].identity == definition.identity;
    probed.emplace(provider, same ? known->second : Reachability());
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

void Monitor::Suspect(std::string_view provider) {
  if (const auto found = view_.probed.find(provider); found != view_.probed.end()) {
    found->second.Suspect();
  }
}

void Monitor::Used(std::string_view provider, Instant now) {
  changed_ |= view_.used.insert_or_assign(std::string(provider), now).second;
}

void Monitor::CannotConnect(const std::string& node_id, Instant now) {
  changed_ |= view_.closed_peers.insert_or_assign(node_id, now).second;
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

void Monitor::Expire(Instant now) {
  const auto is_outdated = [this, now](const auto& closed) {
    const auto peer = view_.peers.find(closed.first);
    return peer == view_.peers.end() || !peer->second.report.ready || now - closed.second >= kClosedPortShownFor;
  };
  changed_ |= std::erase_if(view_.closed_peers, is_outdated) > 0;
  changed_ |= std::erase_if(view_.used, [now](const auto& use) { return now - use.second >= kInUseFor; }) > 0;
  changed_ |= !move_overdue_ && now >= move_due_;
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
  Report report{.ready = ready_};
  size_t models_left = kModelsMax;
  size_t witnessed_left = kWitnessedMax;
  for (const auto& [provider, definition] : view_.inventory.defined) {
    if (report.providers.size() == kProvidersMax) {
      break;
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
  return report;
}

Conclusions Monitor::Conclude(Instant now) {
  detours::Table table = MakeTable(view_);

  // If the lease does not move, requests must not keep waiting for it, because a fallback model may serve them.
  const auto is_awaited = [this](const auto& path) {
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
          .startup_problem = has_been_ready_ ? "" : StartupProblem(view_)};
}

Outbox Monitor::Step(Instant now) {
  Outbox out;
  Expire(now);
  if (std::exchange(changed_, false)) {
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
  return out;
}

}  // namespace aurora::reach
