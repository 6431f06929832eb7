// Which of the stored prices and multipliers apply to a model. Source: docs/reference/pricing.md#discounts.
// Thread: pure. Units: Unix seconds, and US dollars per million tokens. Errors: none.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/aurora-ctl/reconcile/bill.h"

namespace aurora::ctl::reconcile {

struct StoredPrice {
  std::string selector;
  int64_t effective_from_s = 0;
  int64_t created_at_s = 0;
  bool has_rates = false;  // false if it is only a multiplier
  std::optional<double> multiplier = {};
  std::optional<double> input_per_mtok = {};
  std::optional<double> output_per_mtok = {};
};

// What applies to a line of usage at the start of its day.
struct Terms {
  const StoredPrice* custom = nullptr;  // null if the catalog or an estimate has the price
  double multiplier = 1;                // the one that a new multiplier for this provider and model would replace
  bool multiplier_is_of_model = false;  // so one for the whole provider has no effect
  bool changes_within_day = false;
};

// Only the prices that were created before `known_at_s` count. The result points into `prices`.
Terms TermsOf(const std::vector<StoredPrice>& prices, const UsageLine& line, int64_t known_at_s = INT64_MAX);

}  // namespace aurora::ctl::reconcile
