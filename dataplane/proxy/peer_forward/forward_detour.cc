// Forward, for a request that this node may serve, but that only another node can (docs/internals/reach.md).
#include <utility>

#include "dataplane/proxy/peer_forward/forward.h"
#include "dataplane/routing/auth/access.h"

namespace aurora::forward {

void Forward::SetDetour(detours::Ticket ticket, bool from_peer) {
  const model::Snapshot& snapshot = *deps_.context.snapshot;
  const model::KeySecret* const secret = snapshot.FindKey(sha256_);
  const bool is_allowed =
      ticket.for_service ||
      (secret != nullptr && policy::ProviderAllowed(*secret->key, *snapshot.catalog, ticket.provider));
  const bool calls_server = !ticket.lists_models && !ticket.provider.starts_with(detours::kCurrentPolicy);
  if (calls_server && !is_allowed) {
    ticket.provider.clear();  // No node would call it for this key, so the request stays and moves no lease.
  } else if (calls_server) {
    detours::Observer& observer = deps_.context.detours->observer();
    observer.Used(ticket.provider);
    observer.Suspect(ticket.provider);
  }

  ticket.caller = uint32_t{owner_.key} << 16 | owner_.person;
  detour_ = std::make_unique<Detour>(Detour{std::move(ticket), nullptr, from_peer});
}

// Nodes report their counts every 100 ms. Until then, a peer would reject a request that has taken a limit's last unit.
void Forward::AwaitRefund() {
  constexpr Duration kRefundKnownWithin = Duration::Millis(400);
  detour_->leaves_at = deps_.context.now + kRefundKnownWithin;
}

// A peer counts as frozen about 2.5 s after it has last reacted, so it has not begun a request that is younger. It
// finds the connection closed when it continues, and at worst starts a call that it cancels at once.
bool Forward::MayLeaveFrozenPeer() const {
  constexpr Duration kFrozenKnownWithin = Duration::Seconds(3);
  return offloads() && repeatable_ && replayable_ && deps_.context.now - detour_->sent_at <= kFrozenKnownWithin;
}

// Returns false if the detour has ended, and the request goes on like any other that has waited.
bool Forward::FollowDetour(exchange::Outbox& out) {
  exchange::Context& context = deps_.context;
  if (!deps_.serving.here) {
    const bool may_follow = !std::exchange(detour_, nullptr)->from_peer && deps_.rules.forwards;
    hold_until_ = context.now + deps_.rules.hold;
    if (!may_follow) {
      Refuse("This node is not the active one.", HoldEnd::kRefused, out);
    }
    return !may_follow;
  }

  detours::Step step = context.detours->Next(detour_->ticket, *context.snapshot->catalog, context.now);
  hold_until_ = Instant::Never();  // A detour that takes too long ends on this node, and not with an error.
  if (step.peer != nullptr && context.now < detour_->leaves_at) {
    state_ = State::kHeld;
    deadline_ = detour_->leaves_at;
    return true;
  }
  if (step.peer != nullptr && detour_->from_peer) {
    Refuse("This node cannot serve the request, but another one can.", HoldEnd::kRefused, out);
    return true;
  }
  if (step.peer != nullptr) {
    detour_->peer = std::move(step.peer);
    detour_->ticket.tried.push_back(detour_->peer->id);
    Dial(detour_->peer->address, detour_->peer->id, out);
    return true;
  }

  // It takes no part of the hold budget, because it would otherwise wait for a connection with the same memory.
  state_ = State::kHeld;
  deadline_ = detour_->ticket.since + detours::kWaitMax;
  return step.waits;
}

}  // namespace aurora::forward
