// Targets: where the attempts of one request may go, and which target and credential comes next.
// Source: docs/reference/retries.md. Thread: one loop. Pure. Bounds: routing::kCandidatesMax targets.
// Always: every choice is a candidate of the route, so it has passed the key's rules.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

#include "dataplane/routing/health/placements.h"
#include "dataplane/routing/health/target_view.h"
#include "dataplane/routing/retries/retry.h"
#include "dataplane/routing/router/route.h"

namespace aurora::exchange {

struct Choice {
  uint8_t target = 0;        // index in the route
  int8_t credential = -1;    // -1: the provider has none
  bool in_cooldown = false;  // it may be, so a success ends that
};

class Targets {
 public:
  // What a choice needs of the context of its loop.
  struct Loop {
    template <class Context>
    Loop(const Context& context) : health(context.health), now(context.now) {}  // NOLINT: a view, like a span

    health::Health* health;
    Instant now;
  };

  // See Attempts::Plan.
  routing::Route& Plan(const model::Catalog& catalog, bool by_account) {
    catalog_ = &catalog;
    by_account_ = by_account;
    current_ = spent_ = 0;
    return route_;
  }
  routing::Route& route() { return route_; }
  const routing::Route& route() const { return route_; }

  // Whether the choice of a credential needs Requester::conversation.
  bool HasSeveralCredentials() const {
    return std::any_of(route_.candidates.begin(), route_.candidates.begin() + route_.count,
                       [this](const auto& one) { return catalog_->providers[one.provider].credentials.size() > 1; });
  }
  // For the strategy `latency`: the healthy targets that come first and have the same order.
  std::vector<health::Placements::Option> Equals(Loop loop, bool stream) const;
  // How long a conversation would rather wait for the current target than move.
  Duration patience() const;
  // How long a request may wait for this target's quota.
  Duration QueueTimeAt(uint32_t index) const;

  // From the current target on. `asked`: the model that the client has named.
  Choice Pick(Loop loop, std::string_view asked);
  // `first`, and then all that could take its place if it is full.
  std::vector<Choice> Alternatives(Loop loop, Choice first) const;
  // Takes one of those. The targets that it passes over stay available.
  void Take(uint8_t target);

  // The target that should follow this failure, and the one that should follow a target that cannot serve the request.
  // route().count: there is none.
  uint32_t Next(Loop loop, AttemptFailure failure) const;
  uint32_t NextOfRole() const;
  // The first other one of this role that was not given up, whatever its health.
  uint32_t FirstLeft(model::TargetRole role) const;
  // One that was passed over for its cooldown, and that a request can wait for.
  uint32_t NextToWaitFor(Loop loop) const;
  bool HasOtherCredential(Loop loop, AttemptFailure failure, int credential) const;
  // These give up the current target or credential for this request.
  void MoveTo(uint32_t target);
  void LeaveCredential(AttemptFailure failure, int credential);
  // Also those that were passed over for a cooldown or for lack of room.
  void LeaveOtherOrders();
  // Whether it is the current target, or one of the same order.
  bool HasCurrentOrder(uint32_t index) const;
  // Its credentials may be tried again, after their cooldown.
  void Requeue() { tried_ = 0; }

  uint8_t current() const { return current_; }
  bool by_account() const { return by_account_; }
  const model::Catalog& catalog() const { return *catalog_; }
  const model::Provider& ProviderAt(uint32_t index) const {
    return catalog_->providers[route_.candidates[index].provider];
  }
  health::Target At(uint32_t index) const { return routing::TargetOf(*catalog_, route_.candidates[index]); }
  // health::TargetId.
  uint64_t IdAt(uint32_t index) const;
  // What health::Latencies knows the target by.
  model::Slot LatencySlotAt(uint32_t index) const;
  health::Standing StandingAt(Loop loop, uint32_t index) const { return ViewAt(loop, index).standing(); }
  // For the request log, about a target without an attempt.
  std::string_view WhyPassedOver(Loop loop, uint32_t index) const;

 private:
  bool IsLeft(uint32_t index, model::TargetRole role) const {
    return (spent_ >> index & 1) == 0 && route_.RoleAt(index) == role;
  }
  health::TargetView ViewAt(Loop loop, uint32_t index) const {
    return {*loop.health, At(index), IdAt(index), route_.requester, loop.now};
  }
  uint32_t CoolingAt(Loop loop, uint32_t index) const;
  // How many targets a search for the next one looks at. It wraps around to those that were full.
  uint32_t Reach() const { return spilled_ ? route_.count : route_.count - current_; }
  Choice PickLeastBad(Loop loop);

  const model::Catalog* catalog_ = nullptr;
  routing::Route route_;
  uint64_t unlisted_ = 0;  // a hash of the model's name, if neither the catalog nor an alias has it
  uint32_t tried_ = 0;     // bit mask: the credentials of the current provider that failed
  uint8_t current_ = 0;
  uint8_t account_ = 0;  // with by_account_: index of the credential
  uint8_t spent_ = 0;    // bit mask: the targets that were given up
  bool by_account_ : 1 = false;
  bool spilled_ : 1 = false;
};

}  // namespace aurora::exchange
