// Monitor: finds out which providers, services and peers this node reaches, compares that with the reports of its
// peers, and concludes who should serve what. The driver passes events in, and calls Step after them and several times
// a second. Source: docs/internals/reach.md. Thread: one owner. Pure. Errors: none.
// Bounds: the first kProvidersMax providers by name and all services are probed, 64 at a time.
// Always: a node without peers probes nothing, and a provider with a loopback address is never probed.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/routing/detours/table.h"
#include "dataplane/routing/reach/findings.h"
#include "dataplane/routing/reach/view.h"

namespace aurora::reach {

// A control plane restarts in less time, also in an upgrade.
inline constexpr Duration kOutdatedAfter = Duration::Seconds(10);

struct Probe {
  std::string provider;
  uint64_t identity = 0;
};

struct Conclusions {
  Report report;
  std::shared_ptr<const detours::Table> table;
  std::vector<Finding> findings;
  std::vector<std::string> successors;  // empty unless this node is the active one
  std::string startup_problem;          // always empty once the node has been ready
  bool leaves_balancer = false;         // because its policy lags
};

struct Outbox {
  std::vector<Probe> probes;                 // Each needs one call of OnResult.
  std::vector<model::Provider> port_probes;  // These are addresses of peers. Each needs one call of OnPortResult.
  std::optional<Conclusions> conclusions;    // absent: the previous ones still hold
};

class Monitor {
 public:
  Monitor(Settings settings, Rng rng) : view_{std::move(settings)}, rng_(rng) {}

  void SetInventory(Inventory inventory);
  void SetPeer(const std::string& node_id, Peer peer);
  // Forgets all other peers.
  void KeepPeers(const Names& node_ids);
  void SetReady(bool ready);
  // In active_passive: whether this node holds the lease.
  void SetActive(bool active);
  // As the control plane has last reported it.
  void SetLag(Lag lag);
  // `runs` is also false for one that hangs. After kOutdatedAfter without it, the policy counts as outdated.
  // `sees_others_serve` is false unless the control plane has recently confirmed that another node is ready.
  void SetControlPlane(bool runs, bool sees_others_serve);

  // These three are those of detours::Observer.
  void Suspect(std::string_view provider);
  void Used(std::string_view provider, Instant now);
  void CannotConnect(std::string_view node_id) { view_.ports.Suspect(node_id); }

  void OnResult(const Probe& probe, const ProbeResult& result, Instant now);
  void OnPortResult(const model::Provider& address, const ProbeResult& result, Instant now);

  Outbox Step(Instant now);

  const View& view() const { return view_; }

 private:
  void Expire(Instant now);
  void WeighEvidence();
  Report MakeReport() const;
  Conclusions Conclude(Instant now);

  View view_;
  Rng rng_;
  bool changed_ = true;
  bool ready_ = false;
  bool has_been_ready_ = false;
  bool active_ = false;
  Lag reported_lag_ = Lag::kNone;
  bool has_control_plane_ = true;
  Instant outdated_at_ = Instant::Never();  // if the control plane does not return
  bool others_serve_ = false;
  Instant move_due_ = Instant::Never();  // by when the lease should have moved
  bool move_overdue_ = false;
};

}  // namespace aurora::reach
