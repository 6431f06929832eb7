#include "dataplane/routing/router/orders.h"

#include <algorithm>
#include <cstdint>
#include <span>

#include "dataplane/routing/router/named.h"

namespace aurora::routing {
namespace {

constexpr uint64_t kAfterAllOrders = UINT64_MAX;

// For a name that is no alias, it is the place that the provider has while all are healthy.
uint64_t OrderAt(const model::Catalog& catalog, const Question& question, const Route& route, uint32_t index) {
  if (const model::AliasTarget* const target = route.AliasTargetAt(index); target != nullptr) {
    return target->role == model::TargetRole::kRegular ? target->order : kAfterAllOrders;
  }
  const uint16_t number = route.candidates[index].provider;
  const model::Provider& provider = catalog.providers[number];
  const uint64_t group = (provider.client_credential ? 0U : 2U) + (Relays(provider, *question.endpoint) ? 0U : 1U);
  return group << 16U | number;
}

// Whether a target without a candidate is out of service. One that is not meant for this request is not: it belongs to
// another region, the key or the endpoint rules it out, or it is a pattern whose provider lacks this model.
bool IsOutOfService(const model::Catalog& catalog, const Question& question, const health::Health& health,
                    const model::Alias& alias, uint32_t target) {
  const std::string_view name = alias.targets[target].model;
  const bool has_provider = catalog.provider_by_name.contains(name.substr(0, name.find('/')));
  if ((alias.pattern != nullptr && has_provider) || !RegionsOf(catalog, name).empty()) {
    return false;
  }
  return ErrorOfTarget(catalog, question, health, alias, target) == RouteError::kNotFound;
}

// The first order before `last` that has a target which is out of service and does not fall back; or else `last`.
uint64_t LastOrderOfAbsentTargets(const model::Catalog& catalog, const Question& question, const health::Health& health,
                                  FallsBack falls_back, const Route& route, uint64_t last) {
  const std::span<const Candidate> candidates = std::span(route.candidates).first(route.count);
  for (uint32_t i = 0; i < route.alias->targets.size(); ++i) {
    const model::AliasTarget& target = route.alias->targets[i];
    if (target.role != model::TargetRole::kRegular || target.order >= last) {
      break;
    }
    if (std::ranges::contains(candidates, i, &Candidate::target)) {
      continue;
    }

    const std::string_view name = target.model;
    const size_t slash = name.find('/');
    const std::string_view provider = slash == std::string_view::npos ? "" : name.substr(0, slash);
    if (!falls_back(provider, name.substr(slash + 1)) && IsOutOfService(catalog, question, health, *route.alias, i)) {
      return target.order;
    }
  }
  return last;
}

}  // namespace

void DropLaterOrders(const model::Catalog& catalog, const Question& question, const health::Health& health,
                     FallsBack falls_back, Route& route) {
  if (route.alias == nullptr ? route.count == 1 : route.alias->targets.size() == 1) {
    return;
  }

  uint64_t last = kAfterAllOrders;
  for (uint32_t i = 0; i < route.count; ++i) {
    const Candidate& candidate = route.candidates[i];
    const uint64_t order = OrderAt(catalog, question, route, i);
    if (order < last &&
        !falls_back(catalog.providers[candidate.provider].name, ModelName(catalog, candidate, question.asked))) {
      last = order;
    }
  }
  if (route.alias != nullptr) {
    last = LastOrderOfAbsentTargets(catalog, question, health, falls_back, route, last);
  }
  if (last == kAfterAllOrders) {
    return;
  }

  // The targets for a class of failure stay as long as they can follow an earlier order.
  bool has_earlier_order = false;
  for (uint32_t i = 0; i < route.count; ++i) {
    has_earlier_order = has_earlier_order || OrderAt(catalog, question, route, i) < last;
  }
  route.avoids_failing = route.avoids_failing && OrderAt(catalog, question, route, 0) <= last;
  uint32_t kept = 0;
  for (uint32_t i = 0; i < route.count; ++i) {
    const uint64_t order = OrderAt(catalog, question, route, i);
    if (order <= last || (order == kAfterAllOrders && has_earlier_order)) {
      route.candidates[kept++] = route.candidates[i];
    }
  }
  route.count = kept;
  route.error = kept == 0 ? RouteError::kNotFound : RouteError::kNone;
}

}  // namespace aurora::routing
