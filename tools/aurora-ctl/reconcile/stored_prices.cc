#include "tools/aurora-ctl/reconcile/stored_prices.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace aurora::ctl::reconcile {

Terms TermsOf(const std::vector<StoredPrice>& prices, const UsageLine& line, int64_t known_at_s) {
  // The most specific selector comes first.
  const std::array<std::string, 4> selectors = {line.provider + "/" + line.model, line.model, line.provider + "/", "/"};
  constexpr size_t kSelectorsOfModel = 2;
  const int64_t start_s = line.day * kSecondsPerDay;

  Terms terms;
  bool has_multiplier = false;
  for (size_t i = 0; i < selectors.size() && terms.custom == nullptr; ++i) {
    const StoredPrice* latest = nullptr;
    for (const StoredPrice& price : prices) {
      if (price.selector != selectors[i] || price.created_at_s >= known_at_s) {
        continue;
      }
      if (price.effective_from_s > start_s) {
        terms.changes_within_day |= price.effective_from_s < start_s + kSecondsPerDay;
      } else if (latest == nullptr || price.effective_from_s > latest->effective_from_s) {
        latest = &price;
      }
    }
    if (latest == nullptr) {
      continue;
    }

    terms.custom = latest->has_rates ? latest : nullptr;
    const bool is_replaceable = !latest->has_rates || i == 0;
    if (is_replaceable && !has_multiplier) {
      has_multiplier = true;
      terms.multiplier = latest->multiplier.value_or(1);
      terms.multiplier_is_of_model = i < kSelectorsOfModel;
    }
  }
  return terms;
}

}  // namespace aurora::ctl::reconcile
