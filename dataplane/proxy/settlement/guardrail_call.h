// Charges the call of a model that a guardrail has made for a request. Source: docs/reference/pricing.md#guardrails.
// Thread: one loop. Pure.
#pragma once

#include <string_view>

#include "dataplane/filter/call.h"
#include "dataplane/proxy/admission/admission.h"

namespace aurora::settlement {

struct Payer {
  admission::Environment& environment;
  const admission::Admission& admission;
  const model::UsageRecord& request;
  bool budgets = true;  // false: the workflow switches them off
};

// Charges the payer's budgets, but no limit of tokens, and returns the record of the call. `response` is its body.
model::UsageRecord ChargeModelCall(const Payer& payer, const steps::Call& call, std::string_view response);

}  // namespace aurora::settlement
