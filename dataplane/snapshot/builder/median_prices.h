// The prices that stand for the models which one list of the catalog lacks.
// Source: docs/reference/pricing.md#estimated-prices. Thread: pure. Bounds: linear in the list.
#pragma once

#include <memory>
#include <optional>

#include "dataplane/base/types/facts.h"
#include "shared/base/string_map.h"

namespace aurora::snapshot {

// These apply to a provider without a list, and to a kind of model that its list does not have.
const model::MedianPrices& DefaultMedianPrices();

// Absent: no model of the list has a price for tokens.
std::optional<model::MedianPrices> MedianPricesOf(const StringMap<std::shared_ptr<const model::Facts>>& models);

}  // namespace aurora::snapshot
