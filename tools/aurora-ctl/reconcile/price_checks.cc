#include "tools/aurora-ctl/reconcile/price_checks.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

namespace aurora::ctl::reconcile {
namespace {

std::optional<BaseRates> BaseRatesOf(const LedgerEntry& entry) {
  BaseRates rates;
  for (const BillLine& line : entry.lines) {
    if (!line.token_class.has_value() || !line.has_base_rate || line.tokens <= 0) {
      continue;
    }
    const double rate = line.usd / line.tokens * 1e6;
    std::optional<double>& known = rates[*line.token_class];
    if (!NearlyEqual(known.value_or(rate), rate)) {
      return std::nullopt;
    }
    known = rate;
  }
  return rates[kInputTokens].has_value() ? std::optional(rates) : std::nullopt;
}

void AppendChecks(const Ledger& ledger, const EntryId& id, const std::vector<StoredPrice>& prices,
                  std::vector<PriceCheck>& checks) {
  const LedgerEntry& entry = ledger.entries.at(id);
  double recorded_usd = 0;
  for (const UsageLine& line : entry.usage) {
    recorded_usd += line.usd;
  }

  for (const UsageLine& line : entry.usage) {
    // Aurora's totals do not count searches or images, so the lines share those charges by their cost.
    const double share = recorded_usd > 0 ? line.usd / recorded_usd : 1.0 / static_cast<double>(entry.usage.size());
    Worth worth = entry.charges.HasTokens() ? ledger.WorthOf(line.tokens, id) : Worth();
    worth.usd += share * entry.charges.other_usd;
    worth.list_usd += share * entry.charges.other_list_usd;

    PriceCheck check{.entry = id, .usage = line, .terms = TermsOf(prices, line), .worth = worth};
    check.rates = BaseRatesOf(entry);
    if (entry.charges.has_list_prices && worth.list_usd > 0) {
      check.discount = worth.usd / worth.list_usd;
    }
    checks.push_back(check);
  }
}

// Returns the multiplier that would explain the whole difference, if Aurora has a list price for the line.
std::optional<double> ImpliedDiscountOf(const PriceCheck& check) {
  const bool has_list_price = check.terms.custom == nullptr && !check.usage.lacks_price && check.usage.usd > 0;
  return has_list_price ? std::optional(check.terms.multiplier * check.worth.usd / check.usage.usd) : std::nullopt;
}

// OpenAI's older days have no list prices. A multiplier is then a discount if the bill states it on another day, or if
// two models share it.
void InferDiscounts(std::vector<PriceCheck>& checks) {
  const auto is_evidence_for = [](const PriceCheck& other, const PriceCheck& check, double implied) {
    if (other.discount.has_value()) {
      return NearlyEqual(*other.discount, implied);
    }
    return other.entry.model != check.entry.model && NearlyEqual(ImpliedDiscountOf(other).value_or(-1), implied);
  };
  std::map<int64_t, double> by_day;
  for (const PriceCheck& check : checks) {
    const double implied = ImpliedDiscountOf(check).value_or(1);
    const bool is_candidate = !check.discount.has_value() && implied > 0 && implied < 1 && !NearlyEqual(implied, 1);
    if (!is_candidate || by_day.contains(check.entry.day)) {
      continue;
    }
    if (std::ranges::any_of(checks, [&](const PriceCheck& other) { return is_evidence_for(other, check, implied); })) {
      by_day[check.entry.day] = implied;
    }
  }

  for (PriceCheck& check : checks) {
    if (const auto found = by_day.find(check.entry.day); found != by_day.end() && !check.discount.has_value()) {
      check.discount = found->second;
      check.worth.list_usd = check.worth.usd / found->second;
    }
  }
}

// Returns true if the stored terms are the vendor's, but were stored after the usage had been charged.
bool AwaitsRepricing(const PriceCheck& check, const std::vector<StoredPrice>& prices) {
  const int64_t end_of_day_s = (check.usage.day + 1) * kSecondsPerDay;
  if (const StoredPrice* const custom = check.terms.custom; custom != nullptr) {
    if (custom->created_at_s < end_of_day_s || !check.rates.has_value()) {
      return false;
    }
    const auto agrees = [custom](std::optional<double> stored, std::optional<double> billed) {
      return !billed.has_value() || NearlyEqual(stored.value_or(0) * custom->multiplier.value_or(1), *billed);
    };
    return agrees(custom->input_per_mtok, (*check.rates)[kInputTokens]) &&
           agrees(custom->output_per_mtok, (*check.rates)[kOutputTokens]);
  }

  const double multiplier_then = TermsOf(prices, check.usage, end_of_day_s).multiplier;
  const bool is_right_now = NearlyEqual(check.discount.value_or(-1), check.terms.multiplier);
  return is_right_now && NearlyEqual(check.usage.usd, multiplier_then * check.worth.list_usd);
}

void SplitPriceDifference(PriceCheck& check, const std::vector<StoredPrice>& prices) {
  const double difference = check.worth.usd - check.usage.usd;
  if (NearlyEqual(check.worth.usd, check.usage.usd)) {
    return;
  }
  if (AwaitsRepricing(check, prices)) {
    check.not_repriced_usd = difference;
    return;
  }

  // A custom price is what the operator pays, so it should have the discount in it. Where the bill has no base
  // rates, the model's own multiplier stands in for such a price.
  const bool multiplier_is_price = check.terms.multiplier_is_of_model && !check.rates.has_value();
  const bool discount_applies = check.discount.has_value() && check.terms.custom == nullptr && !multiplier_is_price;
  if (discount_applies && !NearlyEqual(*check.discount, check.terms.multiplier)) {
    const double expected_usd = check.terms.multiplier * check.worth.list_usd;
    const bool explains_all = check.terms.changes_within_day || NearlyEqual(expected_usd, check.usage.usd);
    check.discount_usd = explains_all ? difference : check.worth.usd - expected_usd;
  }
  check.price_usd = difference - check.discount_usd;
}

// Lines that share a key are valued at its mean rates, although one may have all the batches. So an entry whose total
// is right has no wrong line.
void SplitEntry(std::span<PriceCheck> checks, const std::vector<StoredPrice>& prices) {
  double billed_usd = 0;
  double recorded_usd = 0;
  for (const PriceCheck& check : checks) {
    billed_usd += check.worth.usd;
    recorded_usd += check.usage.usd;
  }
  if (!NearlyEqual(billed_usd, recorded_usd)) {
    for (PriceCheck& check : checks) {
      SplitPriceDifference(check, prices);
    }
  }
}

}  // namespace

bool NearlyEqual(double a, double b) {
  constexpr double kRounding = 0.001;
  return std::abs(a - b) <= kRounding * std::max(std::abs(a), std::abs(b));
}

std::vector<PriceCheck> CheckPrices(const Ledger& ledger, const std::vector<StoredPrice>& prices) {
  std::vector<PriceCheck> checks;
  for (const auto& [id, entry] : ledger.entries) {
    AppendChecks(ledger, id, prices, checks);
  }
  InferDiscounts(checks);

  size_t first = 0;
  for (const auto& [id, entry] : ledger.entries) {
    SplitEntry(std::span(checks).subspan(first, entry.usage.size()), prices);
    first += entry.usage.size();
  }
  std::ranges::stable_sort(checks, {}, [](const PriceCheck& check) { return check.usage.day; });
  return checks;
}

}  // namespace aurora::ctl::reconcile
