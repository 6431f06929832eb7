// LoopDetours: what one loop needs to send requests through a peer in active_active. Source: docs/internals/reach.md.
// Thread: one loop. Errors: none. Always: this node counts as serving, so a request that no peer takes returns to it.
#pragma once

#include <memory>

#include "dataplane/routing/detours/detours.h"
#include "dataplane/server/loop/failover.h"
#include "dataplane/server/loop/state.h"

namespace aurora::loop {

class LoopDetours {
 public:
  explicit LoopDetours(detours::Observer& observer) : detours_(observer) { serving_.here = true; }

  void Adopt(std::shared_ptr<const detours::Table> table, LoopState& loop);

  forward::Forward::Deps ForwardDeps(exchange::Context& context) {
    return {context, serving_, rules_, budget_, unexported_};
  }
  detours::Detours& detours() { return detours_; }
  // The peers that have left the table. One that is frozen would never finish the requests that it has taken.
  // While the table is outdated it also has the current peers, because no control plane may report their failure.
  FormerPeers& former_peers() { return former_peers_; }
  // Returns true if the peer must be probed even while no request waits for it.
  bool WatchesAlways(uint64_t peer_id) const;

 private:
  detours::Detours detours_;
  forward::Serving serving_;
  const forward::Rules rules_;
  SharedHoldBudget budget_;
  FailoverMetrics unexported_;  // A detour is no failover, and must not raise its alerts.
  FormerPeers former_peers_;
};

}  // namespace aurora::loop
