// The rates that a request pays: those of a stored or listed price, with what a stored price omits, the operator's
// multiplier, a regional surcharge and off-peak hours. Source: docs/reference/pricing.md. Thread: any.
// Bounds: no rate exceeds one dollar for a token, which CostOf relies on. Only the first use of a result allocates.
#pragma once

#include <cstdint>
#include <string_view>

#include "dataplane/base/types/price.h"
#include "dataplane/base/types/snapshot.h"

namespace aurora::model {

// Where and when a request runs.
struct Occasion {
  std::string_view provider;
  int64_t unix_s = 0;
  bool us_only = false;  // as in TokenCounts
};

// `listed`: the model catalog's price; may be null. Null: there is neither a stored nor a listed price. The result
// lives as long as `catalog`, and so must the arguments' prices.
const Price* EffectivePrice(const Catalog& catalog, const Terms& terms, const Price* listed, const Occasion& occasion);

// An amount that no Price gives, such as the provider's own figure, with the multiplier of `terms`.
int64_t Multiplied(int64_t nano_usd, const Terms& terms);

// Multiplies all rates of the price.
void Multiply(double multiplier, Price& price);

// The region that the provider's URL shows.
PriceRegion PriceRegionOf(const Provider& provider);

}  // namespace aurora::model
