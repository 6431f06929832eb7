// Gives a request up because another node can reach its provider and this one cannot (docs/protocols/reach.md).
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

bool Detour::AfterRouting(const Rejected& rejected, Outbox& out) {
  const detours::Detours& detours = *s_.context.detours;
  if (!detours.troubled() || (rejected && rejected->error.code != "model_not_found")) [[likely]] {
    return false;
  }
  return Take(detours.FindForModel(s_.admission.catalog(), s_.attempts.route(), s_.request.model()), out);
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
  if (s_.lane->phase != Phase::kDial) {
    return;
  }
  const detours::Path* const path = s_.context.detours->FindLost(s_.attempts.provider()->name);
  if (path != nullptr && path->HasConfirmedHop()) {
    (void)Take(path, out);
  }
}

}  // namespace aurora::exchange
