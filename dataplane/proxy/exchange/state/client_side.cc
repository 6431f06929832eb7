#include "dataplane/proxy/exchange/state/client_side.h"

#include "dataplane/proxy/admission/body_memory.h"

namespace aurora::exchange {

Rejected ClientSide::NamePersonOfBody() {
  if (Rejected rejected = admission.NameEndUsers(request.TakeUsers(), record())) {
    return rejected;
  }
  lease.Open(context().bodies, admission.owner());
  return lease.ExceedsShareOfPerson() ? admission::NoBodyMemory(memory::Grant::kPersonFull) : Rejected();
}

void ClientSide::ShowLimits() {
  if (admission::Reservation& reservation = settlement.reservation(); reservation.held()) {
    const bool for_anthropic = response.dialect() == model::Dialect::kAnthropic;
    response.set_common_headers(
        reservation.AppendHeaders(response.common_headers(), for_anthropic, context().unix_us / 1'000'000));
  }
}

void ClientSide::ShowBudget(bool shown) {
  admission::Reservation& reservation = settlement.reservation();
  if (context().options.agent_endpoints && record().endpoint == model::Endpoint::kMessages && reservation.held()) {
    response.set_common_headers(
        reservation.WithBudget(response.common_headers(), shown, context().unix_us / 1'000'000));
  }
}

}  // namespace aurora::exchange
