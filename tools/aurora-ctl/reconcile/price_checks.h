// Compares what Aurora has charged for its usage with what the vendor charges for the same usage.
// Source: docs/reference/reconcile.md#causes. Thread: pure. Units: as in bill.h. Errors: none.
#pragma once

#include <array>
#include <optional>
#include <vector>

#include "tools/aurora-ctl/reconcile/bill.h"
#include "tools/aurora-ctl/reconcile/ledger.h"
#include "tools/aurora-ctl/reconcile/stored_prices.h"

namespace aurora::ctl::reconcile {

// In dollars per million tokens. A rate is absent if the bill has no such tokens at the base rate.
using BaseRates = std::array<std::optional<double>, kTokenClasses>;

// The result for one line of usage.
struct PriceCheck {
  EntryId entry;
  UsageLine usage;
  Terms terms;
  Worth worth;
  std::optional<double> discount = {};  // the vendor's multiplier, if it is known
  std::optional<BaseRates> rates = {};  // absent if the bill has several for one class of tokens

  // These add up to worth.usd - usage.usd, unless that is only rounding.
  double discount_usd = 0;
  double price_usd = 0;
  double not_repriced_usd = 0;
};

// Returns a check for each line of usage in the ledger's entries, ordered by the day of the usage.
std::vector<PriceCheck> CheckPrices(const Ledger& ledger, const std::vector<StoredPrice>& prices);

// Returns true if the two differ by no more than rounding explains.
bool NearlyEqual(double a, double b);

}  // namespace aurora::ctl::reconcile
