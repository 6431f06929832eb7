#include "dataplane/proxy/explain/waits.h"

#include <algorithm>

#include "dataplane/routing/capacity/pacer.h"
#include "dataplane/routing/capacity/spec.h"

namespace aurora::explain {

std::string WaitAt(const exchange::Context& loop, const routing::Question& question, const routing::Candidate& target,
                   size_t body_bytes) {
  if (loop.capacity == nullptr) {
    return "";
  }
  const model::Catalog& catalog = *loop.snapshot->catalog;
  const model::Provider& provider = catalog.providers[target.provider];
  const std::string_view name = routing::ModelName(catalog, target, question.asked);
  capacity::Waiter waiter{
      .person = health::IdBelow(0, question.key->user_path), .arrived = loop.now, .last_resort = false};
  for (size_t i = 0; i < std::max<size_t>(provider.credentials.size(), 1); ++i) {
    const capacity::Destination to{provider, provider.credentials.empty() ? nullptr : &provider.credentials[i], nullptr,
                                   name, health::TargetId(provider.name, name)};
    waiter.options.push_back({capacity::SpecOf(*loop.capacity, catalog, loop.pools.get(), to),
                              {.type = provider.type,
                               .input = static_cast<double>(body_bytes) / 4,
                               .flow = capacity::FlowOf(*question.key)}});
  }
  capacity::Pacer::Forecast forecast;
  loop.capacity->With([&](capacity::Pacer& pacer, Instant now) { forecast = pacer.Foresee(waiter, now); });
  const model::Capacity* const stated = waiter.options.front().spec.capacity;
  std::string text = stated == nullptr ? "" : "; it counts against Capacity " + stated->name;
  if (forecast.cause != capacity::Cause::kNone) {
    text.append("; it is full (").append(model::kQueueCauseNames[static_cast<size_t>(forecast.cause)]);
    text += "), with " + std::to_string(forecast.waiting) + " waiting on this node";
    const bool known = forecast.cause != capacity::Cause::kConcurrency;
    text += known ? ", and has room in about " + std::to_string(forecast.wait.millis()) + " ms" : "";
  }
  return text;
}

}  // namespace aurora::explain
