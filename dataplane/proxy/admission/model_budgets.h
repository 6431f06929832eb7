// What the targets of a request cost its budgets. Source: docs/reference/limits.md. Thread: pure.
#pragma once

#include <cstdint>

#include "dataplane/proxy/admission/admission.h"

namespace aurora::admission {

// Finds the price that a request is expected to be charged at, which may be an estimate.
struct ExpectedPrices {
  const model::Catalog& catalog;
  const ModelHistory& history;
  int64_t unix_s = 0;
  model::Endpoint endpoint = model::Endpoint::kOther;

  // Null: nothing will be charged for the model, or the request names none.
  const model::Price* Of(const model::Facts* facts, std::string_view provider, std::string_view name) const;
};

// The price of the first target that costs anything; `otherwise` if none does. Requires: the demand has a route.
const model::Price* FirstPriceOf(const ExpectedPrices& prices, const Demand& demand, const model::Price* otherwise);

}  // namespace aurora::admission
