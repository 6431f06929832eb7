#include "dataplane/routing/retries/targets.h"

#include <algorithm>

#include "dataplane/base/types/unlisted.h"
#include "dataplane/routing/health/affinity.h"
#include "dataplane/routing/health/ids.h"

namespace aurora::exchange {

uint64_t Targets::IdAt(uint32_t index) const {
  const routing::Candidate& candidate = route_.candidates[index];
  const std::string& provider = ProviderAt(index).name;
  if (candidate.model != routing::kNoModel) {
    return health::TargetId(provider, catalog_->models[candidate.model].id);
  }
  const model::AliasTarget* const named = route_.AliasTargetAt(index);
  return named == nullptr ? health::IdBelow(unlisted_, provider)
                          : health::TargetId(provider, std::string_view(named->model).substr(candidate.name_begin));
}

model::Slot Targets::LatencySlotAt(uint32_t index) const {
  const routing::Candidate& candidate = route_.candidates[index];
  if (candidate.model != routing::kNoModel || route_.alias == nullptr) {
    return At(index).model;
  }
  const std::string_view named = route_.AliasTargetAt(index)->model;
  return model::UnlistedSlot(*catalog_, candidate.provider, named.substr(candidate.name_begin));
}

Duration Targets::QueueTimeAt(uint32_t index) const {
  return route_.alias == nullptr ? ProviderAt(index).queue : route_.alias->queue.value_or(ProviderAt(index).queue);
}

// A conversation with a prompt cache leaves this to the pacer, which decides alike on all loops and lets it wait.
uint32_t Targets::CoolingAt(Loop loop, uint32_t index) const {
  if (!loop.health->has_model_cooldowns() ||
      (route_.requester.cached && loop.health->outliers() != nullptr && QueueTimeAt(index) > Duration())) {
    return 0;
  }
  return loop.health->Cooling(ProviderAt(index), IdAt(index), loop.now, route_.requester.caller);
}

std::vector<health::Placements::Option> Targets::Equals(Loop loop, bool stream) const {
  std::vector<health::Placements::Option> options;
  for (uint32_t i = 0; i < route_.count && route_.AliasTargetAt(i)->order == route_.AliasTargetAt(0)->order &&
                       IsLeft(i, model::TargetRole::kRegular) && ViewAt(loop, i).Rank(loop.health->rng()) == 0;
       ++i) {
    options.push_back({IdAt(i), loop.health->latencies().RecentOf(LatencySlotAt(i), stream, loop.now)});
  }
  return options;
}

Duration Targets::patience() const {
  constexpr uint32_t kBytesPerSecond = 40'000;  // the longer the prompt, the more a move costs
  const Duration usual = Duration::Seconds(std::min(2 + route_.requester.bytes / kBytesPerSecond, 8U));
  return route_.alias == nullptr ? usual : route_.AliasTargetAt(current_)->spill_after.value_or(usual);
}

// The first target whose breaker lets the request pass and that has a credential which is ready.
Choice Targets::Pick(Loop loop, std::string_view asked) {
  health::Health& health = *loop.health;
  for (uint32_t i = 0; i < route_.count && route_.alias == nullptr; ++i) {
    if (route_.candidates[i].model == routing::kNoModel) {
      unlisted_ = health::IdBelow(0, routing::ModelName(*catalog_, route_.candidates[i], asked));
    }
  }
  if (by_account_) {  // the order is fixed, so that every node finds an account's objects again
    (void)health.TryTarget(At(current_), loop.now);
    return {current_, static_cast<int8_t>(ProviderAt(current_).credentials.empty() ? -1 : account_)};
  }
  const model::TargetRole role = route_.RoleAt(current_);
  for (uint8_t i = current_; i < route_.count; ++i, tried_ = 0) {
    const model::Provider& provider = ProviderAt(i);
    const size_t credentials = provider.credentials.size();
    const uint64_t affinity = credentials > 1 ? route_.requester.conversation : 0;
    const int index =
        credentials == 0 ? -1 : health.ChooseCredential(provider, tried_ | CoolingAt(loop, i), loop.now, affinity);
    if (IsLeft(i, role) && (index >= 0 || credentials == 0) &&
        (health.TryTarget(At(i), loop.now) || ViewAt(loop, i).MayPassAnyway(health))) {
      current_ = i;
      return {i, static_cast<int8_t>(index)};
    }
    route_.avoids_failing = route_.avoids_failing || IsLeft(i, role);
  }
  return PickLeastBad(loop);
}

// The provider's own error helps a client more than ours. So the request goes on all the same: to a target whose
// breaker is closed if there is one, and with the credential whose cooldown ends first.
Choice Targets::PickLeastBad(Loop loop) {
  health::Health& health = *loop.health;
  Instant soonest = Instant::Never();
  bool chosen_open = true;
  Choice chosen{current_};
  for (uint32_t i = current_; i < route_.count; ++i) {
    Instant ready;
    const int index = health.SoonestCredential(ProviderAt(i), loop.now, ready, IdAt(i));
    const bool open = ViewAt(loop, i).breaker_open();
    if (IsLeft(i, route_.RoleAt(current_)) && index >= 0 && (chosen_open == open ? ready < soonest : chosen_open)) {
      chosen_open = open;
      soonest = ready;
      chosen = {static_cast<uint8_t>(i), static_cast<int8_t>(index), ready > loop.now};
    }
  }
  route_.avoids_failing = chosen.target != current_;
  current_ = chosen.target;
  (void)health.TryTarget(At(current_), loop.now);  // its result counts whatever the breaker says
  return chosen;
}

std::vector<Choice> Targets::Alternatives(Loop loop, Choice first) const {
  std::vector<Choice> choices = {first};
  for (uint32_t step = 0; step < route_.count; ++step) {
    const auto i = static_cast<uint8_t>((first.target + step) % route_.count);
    if (step > 0 && (!IsLeft(i, route_.RoleAt(first.target)) || StandingAt(loop, i) >= health::Standing::kEjected)) {
      continue;
    }
    const std::vector<model::Credential>& credentials = ProviderAt(i).credentials;
    if (credentials.empty() && step > 0) {
      choices.push_back({i});
    }
    const ptrdiff_t before = std::ssize(choices);
    const uint32_t excluded = step == 0 ? tried_ | 1U << (first.credential & 31) : 0;
    for (uint32_t c = 0; c < std::min<size_t>(credentials.size(), 32); ++c) {
      if ((excluded >> c & 1) == 0 && credentials[c].weight > 0 &&
          loop.health->CredentialReady(credentials[c].slot, loop.now)) {
        choices.push_back({i, static_cast<int8_t>(c), true});
      }
    }
    if (const uint64_t conversation = route_.requester.conversation; conversation != 0) {
      std::ranges::sort(choices.begin() + before, choices.end(), {}, [&](Choice choice) {
        const model::Credential& credential = credentials[static_cast<uint8_t>(choice.credential)];
        return health::DistanceOf(conversation, credential.id, credential.weight);
      });
    }
  }
  return choices;
}

void Targets::Take(uint8_t target) {
  if (target != current_) {
    current_ = target;
    spent_ &= static_cast<uint8_t>(~(1U << target));
    tried_ = 0;
    spilled_ = true;
  }
}

uint32_t Targets::Next(Loop loop, AttemptFailure failure) const {
  if (by_account_) {
    return failure == AttemptFailure::kWrongAccount ? current_ + 1U : route_.count;
  }
  // Only a lack of room has kept the request from the target that it prefers, which may well serve it.
  for (uint32_t i = 0; i < current_ && spilled_ && RuleOf(failure).cause == FailureRule::kMismatch; ++i) {
    if (IsLeft(i, route_.RoleAt(current_))) {
      return i;
    }
  }
  const model::TargetRole role = failure == AttemptFailure::kContextWindow   ? model::TargetRole::kContextWindow
                                 : failure == AttemptFailure::kContentPolicy ? model::TargetRole::kContentPolicy
                                                                             : route_.RoleAt(current_);
  for (uint32_t step = 1; step < Reach(); ++step) {
    const uint32_t i = (current_ + step) % route_.count;
    const model::Provider& other = ProviderAt(i);
    // Conversations stay away from a target for longer than it fails, so it remains their last resort.
    const bool down =
        route_.requester.cached ? ViewAt(loop, i).breaker_open() : StandingAt(loop, i) == health::Standing::kDown;
    if (IsLeft(i, role) && !down &&
        (other.credentials.empty() || loop.health->HasCredential(other, CoolingAt(loop, i), loop.now))) {
      return i;
    }
  }
  return route_.count;
}

uint32_t Targets::NextToWaitFor(Loop loop) const {
  for (uint32_t i = 0; i < route_.count && !by_account_; ++i) {
    const model::Provider& other = ProviderAt(i);
    if (i != current_ && QueueTimeAt(i) > Duration() && IsLeft(i, route_.RoleAt(current_)) &&
        StandingAt(loop, i) < health::Standing::kEjected && loop.health->HasCredential(other, 0, loop.now)) {
      return i;
    }
  }
  return route_.count;
}

uint32_t Targets::NextOfRole() const {
  for (uint32_t step = 1; step < Reach(); ++step) {
    if (const uint32_t i = (current_ + step) % route_.count; IsLeft(i, route_.RoleAt(current_))) {
      return i;
    }
  }
  return route_.count;
}

uint32_t Targets::FirstLeft(model::TargetRole role) const {
  uint32_t i = 0;
  while (i < route_.count && (i == current_ || !IsLeft(i, role))) {
    ++i;
  }
  return i;
}

bool Targets::HasOtherCredential(Loop loop, AttemptFailure failure, int credential) const {
  const model::Provider& provider = ProviderAt(current_);
  if (by_account_ && failure == AttemptFailure::kWrongAccount) {
    return account_ + 1U < provider.credentials.size();
  }
  return credential >= 0 &&
         loop.health->HasCredential(provider, tried_ | 1U << (credential & 31) | CoolingAt(loop, current_), loop.now);
}

void Targets::MoveTo(uint32_t target) {
  spent_ |= static_cast<uint8_t>(1U << current_);
  spent_ &= static_cast<uint8_t>(~(1U << target));
  current_ = static_cast<uint8_t>(target);
  account_ = 0;
  tried_ = 0;
}

bool Targets::HasCurrentOrder(uint32_t index) const {
  if (index == current_ || route_.alias == nullptr) {
    return index == current_;
  }
  const model::AliasTarget& current = *route_.AliasTargetAt(current_);
  const model::AliasTarget& other = *route_.AliasTargetAt(index);
  return current.role == model::TargetRole::kRegular && other.role == current.role && other.order == current.order;
}

void Targets::LeaveOtherOrders() {
  while (!HasCurrentOrder(route_.count - 1)) {
    --route_.count;
  }
  for (uint32_t i = 0; i < route_.count; ++i) {
    spent_ |= static_cast<uint8_t>(HasCurrentOrder(i) ? 0 : 1U << i);
  }
}

void Targets::LeaveCredential(AttemptFailure failure, int credential) {
  if (by_account_ && failure == AttemptFailure::kWrongAccount) {
    ++account_;
  } else {
    tried_ |= 1U << (credential & 31);
  }
}

std::string_view Targets::WhyPassedOver(Loop loop, uint32_t index) const {
  if (ViewAt(loop, index).breaker_open()) {
    return "its circuit breaker is open";
  }
  const model::Provider& provider = ProviderAt(index);
  if (!provider.credentials.empty() && !loop.health->HasCredential(provider, 0, loop.now)) {
    return "its credentials were rejected, and are in cooldown";
  }
  if (!provider.credentials.empty() && !loop.health->HasCredential(provider, CoolingAt(loop, index), loop.now)) {
    return "its credentials are in cooldown after a rate limit";
  }
  if ((spent_ >> index & 1) != 0) {
    return "it cannot take this request";
  }
  return index < current_ ? "it had no capacity" : "the error is not retried, or no retries were left";
}

}  // namespace aurora::exchange
