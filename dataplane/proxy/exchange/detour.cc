// Gives a request up because another node can serve it and this one cannot (docs/internals/reach.md).
#include "dataplane/proxy/exchange/filter_detour.h"
#include "dataplane/proxy/exchange/stages.h"
#include "dataplane/routing/detours/detours.h"

namespace aurora::exchange {

// The other node starts from the client's request, and sends a response of its own from the first byte on.
bool Detour::Possible() const {
  return s_.request.held() && !s_.client.begun() && !s_.races();
}

bool Detour::Take(const detours::Path* path, Outbox& out) {
  if (path == nullptr || !Possible()) {
    return false;
  }

  s_.wait.reset();
  Pacing(s_).StopWaiting();
  s_.attempts.Drop(out);
  s_.lane->phase = Phase::kHandedOver;
  out.hand_over = true;
  out.detour = path;
  return true;
}

bool Detour::TakeForService(const detours::Path* path, Outbox& out) {
  out.for_service = Take(path, out);
  return out.for_service;
}

bool Detour::AfterRouting(const Rejected& rejected, Outbox& out) {
  const detours::Detours& detours = *s_.context.detours;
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
  const model::Catalog& catalog = s_.admission.catalog();
  const routing::Route& route = s_.attempts.route();
  if (Take(detours.FindForModel(catalog, route, s_.request.model()), out)) {
    return true;
  }

  // No peer with all providers has taken the request at its headers, but one may have the provider that it needs.
  if (!s_.may_offload || route.count == 0) {
    return false;
  }
  const std::string& provider = catalog.providers[route.candidates[0].provider].name;
  return Take(detours.FindOffload(provider, s_.record().requested_model.view(), catalog, s_.context.now), out);
}

bool Detour::BeforeFilters(const steps::Request& input, Outbox& out) {
  return TakeForService(FindDetourForFilters(s_.context, *s_.admission.snapshot(), input), out);
}

bool Detour::AfterFilterFailure(const steps::Request& input, Outbox& out) {
  const Instant began = s_.context.now - s_.request.age();
  return TakeForService(FindDetourForFilters(s_.context, *s_.admission.snapshot(), input, began), out);
}

bool Detour::BeforeAttempt(Outbox& out) {
  const detours::Path* const path = s_.context.detours->FindLost(s_.attempts.provider()->name);
  if (path == nullptr || !Possible()) [[likely]] {
    return false;
  }
  s_.attempts.Cancel();
  return Take(path, out);
}

bool Detour::AfterFailure(AttemptFailure failure, Outbox& out) {
  return Take(s_.attempts.PathAround(failure), out);
}

void Detour::OnNewTable(Outbox& out) {
  if (s_.lane->phase == Phase::kAsk) {
    (void)BeforeFilters(Workflow(s_).FilterInput(s_.attempts.target()), out);
    return;
  }
  if (s_.lane->phase != Phase::kDial) {
    return;
  }
  const detours::Path* const path = s_.context.detours->FindLost(s_.attempts.provider()->name);
  if (path != nullptr && path->HasConfirmedHop()) {
    (void)Take(path, out);
  }
}

}  // namespace aurora::exchange
