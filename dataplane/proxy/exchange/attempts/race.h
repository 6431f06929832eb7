// Race: the two attempts of a hedged request. The slow one is parked in Upstream::first_lane while the other one runs.
// Source: docs/reference/routing.md#hedging. Thread: one loop. Pure. Lifetime: one call; it is a view of the request.
// Always: neither attempt begins its relay before the race has ended.
#pragma once

#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"
#include "dataplane/proxy/exchange/state/upstream.h"
#include "dataplane/proxy/exchange/state/waiting.h"

namespace aurora::exchange {

// So many requests that could have been hedged pay for one hedge.
inline constexpr uint32_t kRequestsPerHedge = 20;

// Whether sending the request a second time has no effect but its cost.
bool MayRunTwice(const ClientRequest& request);
// Whether the request may go to a second server of this provider's pool while it still waits at the first one.
bool MayMoveWithinPool(const ClientSide& client, const model::Provider& provider);

class Race {
 public:
  Race(ClientSide& client, Routing& routing, Upstream& upstream, Waiting& waiting)
      : client_(client), routing_(routing), upstream_(upstream), waiting_(waiting) {}

  // Is called when the first attempt has been written to a target with `hedge_after`.
  void Plan();
  // Is called when an attempt has been written to a server of a pool, which it may have to leave.
  void PlanWithinPool();
  // Parks the first attempt, and selects an empty lane for the second one.
  void Begin(bool within_pool, Outbox& out);
  // Makes the stages work on one of the two attempts.
  void SelectParked() { Select(upstream_.first_lane); }
  void SelectSecond() { Select(*upstream_.hedge->lane); }

  // These three end the race. The parked attempt has failed, or with kHedged has lost.
  void EndParked(AttemptFailure failure, Outbox& out);
  // The same for a parked attempt that is selected, and whose result has been reported.
  void RetireParked(Outbox& out);
  // The parked attempt takes the place of the second one.
  void ResumeParked(Outbox& out);

 private:
  void Select(Lane& lane);
  void RetireSelected(Lane& other, Outbox& out);

  ClientSide& client_;
  Routing& routing_;
  Upstream& upstream_;
  Waiting& waiting_;
};

}  // namespace aurora::exchange
