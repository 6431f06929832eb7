// Estimates: what a request is charged for the parts of it that have no price.
// Source: docs/reference/pricing.md#estimated-prices, which lists the amounts. Thread: pure.
// Always: a charge with such an amount has the source kEstimate and is `partly`, so that repricing can replace it.
#pragma once

#include <string_view>

#include "dataplane/base/types/charge.h"

namespace aurora::model {

// The operation of a fine-tuning job. The tokens of its bill are the trained ones.
inline constexpr std::string_view kTuningOperation = "api:fine_tuning.jobs";

// Whether what has no price at this provider is charged an estimate.
bool GetsEstimates(const Provider& provider);

// Whether all that a request can use costs 0 at this price.
bool IsZero(const Price& price);

// The price of a model that has none, not even that of a relative. Null: its provider gets no estimates.
const Price* MedianPrice(const Catalog& catalog, std::string_view provider, std::string_view model, Endpoint endpoint,
                         int64_t unix_s);

// Completes `charge`, which is that of the known prices.
Charge WithEstimates(const Catalog& catalog, const Facts* facts, const Bill& bill, Charge charge);

}  // namespace aurora::model
