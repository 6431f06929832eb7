#include "dataplane/proxy/exchange/detour.h"

#include "dataplane/proxy/exchange/filter_detour.h"
#include "dataplane/proxy/exchange/inputs.h"
#include "dataplane/routing/detours/detours.h"

namespace aurora::exchange {

bool Detour::Take(const detours::Path* path, Outbox& out) const {
  // The other node starts from the client's request, and sends a response of its own from the first byte on.
  if (path == nullptr || !client_.request.held() || client_.response.begun()) {
    return false;
  }
  out.detour = path;
  return true;
}

bool Detour::TakeForService(const detours::Path* path, Outbox& out) const {
  out.for_service = Take(path, out);
  return out.for_service;
}

bool Detour::TakeForFilters(Instant suspected_since, Outbox& out) {
  const steps::Request input = FilterInputOf(client_, routing_);
  return TakeForService(FindDetourForFilters(client_.context(), *client_.admission.snapshot(), input, suspected_since),
                        out);
}

bool Detour::AfterRouting(const Rejected& rejected, Outbox& out) {
  const detours::Detours& detours = *client_.context().detours;
  if (!detours.troubled()) [[likely]] {
    return false;
  }

  // A model may have been added, or allowed for the key, since the policy that this node has.
  const bool depends_on_policy = rejected && (rejected->error.status == 403 || rejected->error.status == 404);
  if (depends_on_policy && TakeForService(detours.FindCurrentPolicy(), out)) {
    return true;
  }

  if (rejected && rejected->error.code != "model_not_found") {
    return false;
  }
  const model::Catalog& catalog = client_.catalog();
  const routing::Route& route = routing_.attempts.route();
  if (Take(detours.FindForModel(catalog, route, client_.request.model()), out)) {
    return true;
  }

  // No peer with all providers has taken the request at its headers, but one may have the provider that it needs.
  if (!routing_.may_offload || route.count == 0) {
    return false;
  }
  const std::string& provider = catalog.providers[route.candidates[0].provider].name;
  const std::string_view asked = client_.record().requested_model.view();
  return Take(detours.FindOffload(provider, asked, catalog, client_.context().now), out);
}

bool Detour::BeforeFilters(Outbox& out) {
  return TakeForFilters(/*suspected_since=*/Instant::Never(), out);
}

bool Detour::AfterFilterFailure(Outbox& out) {
  return TakeForFilters(/*suspected_since=*/client_.context().now - client_.request.age(), out);
}

bool Detour::BeforeAttempt(Outbox& out) {
  if (!Take(client_.context().detours->FindLost(routing_.attempts.provider()->name), out)) [[likely]] {
    return false;
  }
  routing_.attempts.Cancel();
  return true;
}

bool Detour::WhileDialling(Outbox& out) {
  const detours::Path* const path = client_.context().detours->FindLost(routing_.attempts.provider()->name);
  return path != nullptr && path->HasConfirmedHop() && Take(path, out);
}

bool Detour::AfterFailure(AttemptFailure failure, Outbox& out) {
  return Take(routing_.attempts.PathAround(failure), out);
}

}  // namespace aurora::exchange
