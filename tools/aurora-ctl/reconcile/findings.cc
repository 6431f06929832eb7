#include "tools/aurora-ctl/reconcile/findings.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_format.h"
#include "tools/aurora-ctl/reconcile/corrections.h"
#include "tools/aurora-ctl/reconcile/ledger.h"
#include "tools/aurora-ctl/reconcile/price_checks.h"

namespace aurora::ctl::reconcile {
namespace {

constexpr double kFindingUsdMin = 0.01;
// A node loses usage in an incident. Tokens that are missing on more days than this have another source.
constexpr size_t kIncidentDaysMax = 3;
// An estimate guesses both the tokens and how many were cached, and each guess can halve its cost.
constexpr double kUnderestimateMax = 4;

int64_t NanoUsdOf(double usd) {
  return std::llround(usd * 1e9);
}

class DifferenceSplitter {
 public:
  DifferenceSplitter(const Comparison& comparison, const Ledger& ledger) : comparison_(comparison), ledger_(ledger) {}

  // Changes the checks whose difference turns out to be no error of a price.
  std::vector<Finding> Split(std::vector<PriceCheck>& checks) {
    for (const auto& [id, entry] : ledger_.entries) {
      AddUnrecordedCharges(id, entry);
    }
    for (const auto& [model_and_keys, excesses] : excesses_) {
      AddExcesses(model_and_keys.first, model_and_keys.second, excesses);
    }
    for (PriceCheck& check : checks) {
      AddPriceCheck(check);
    }
    for (const auto& [id, usd] : usd_without_model_) {
      Add(Cause::kUnexplained, id, usd);
    }
    for (const UsageLine& line : ledger_.unbilled) {
      const EntryId id{BilledModelOf(line.model), line.day, ""};
      Add(Cause::kEstimatedUsage, id, -line.estimated_usage_usd);
      Add(Cause::kUnexplained, id, line.estimated_usage_usd - line.usd);
    }

    std::vector<Finding> findings;
    for (const auto& [name, finding] : findings_) {
      if (IsSignificant(finding)) {
        findings.push_back(finding);
      }
    }
    return findings;
  }

 private:
  // The tokens on one of Aurora's keys that the vendor has billed on a day, beyond those that Aurora has recorded.
  struct Excess {
    int64_t day = 0;
    double usd = 0;
    double recorded_usd = 0;  // at the vendor's rates
  };

  void Add(Cause cause, const EntryId& id, double usd) {
    const int64_t nano_usd = NanoUsdOf(usd);
    if (nano_usd == 0) {
      return;
    }
    const Finding empty{.cause = cause, .model = id.model, .keys = id.keys};
    Finding& finding = findings_.try_emplace({cause, id.model, id.keys}, empty).first->second;
    finding.nano_usd += nano_usd;
    finding.nano_usd_by_day[id.day] += nano_usd;
  }

  void AddUnrecordedCharges(const EntryId& id, const LedgerEntry& entry) {
    if (entry.is_own_key && entry.usage.empty() && id.model.empty()) {
      usd_without_model_[id] = entry.charges.TotalUsd();
      return;
    }

    // If the entry has usage, the price checks have its charges without tokens.
    double usd = entry.charges.TotalUsd() - (entry.usage.empty() ? 0 : entry.charges.other_usd);
    double recorded_usd = 0;
    double estimated_usd = 0;
    for (const UsageLine& line : entry.usage) {
      const double worth = entry.charges.HasTokens() ? ledger_.WorthOf(line.tokens, id).usd : 0;
      recorded_usd += worth;
      estimated_usd += line.usd > 0 ? worth * line.estimated_usage_usd / line.usd : 0;
    }
    usd -= recorded_usd;
    if (!entry.usage.empty()) {
      served_.emplace(id.model, id.keys);
    }

    const double estimate = std::abs(estimated_usd);
    const double error_of_estimates = std::clamp(usd, -estimate, (kUnderestimateMax - 1) * estimate);
    Add(Cause::kEstimatedUsage, {id.model, id.day, ""}, error_of_estimates);
    usd -= error_of_estimates;

    if (!entry.is_own_key) {
      Add(Cause::kOtherKey, id, usd);
    } else if (NanoUsdOf(usd) > 0) {
      excesses_[{id.model, id.keys}].push_back({id.day, usd, recorded_usd});
    } else {
      Add(Cause::kUnexplained, {id.model, id.day, ""}, usd);
    }
  }

  // The bill cannot tell usage that Aurora has lost from that of a leaked key, so their patterns decide.
  void AddExcesses(const std::string& model, const std::string& keys, const std::vector<Excess>& excesses) {
    const auto is_notable = [this](const Excess& excess) {
      return excess.usd > comparison_.tolerance * excess.recorded_usd;
    };
    const bool is_incident = std::cmp_less_equal(std::ranges::count_if(excesses, is_notable), kIncidentDaysMax);
    const bool may_be_on_missing_node = comparison_.lacks_nodes && served_.contains({model, keys});

    for (const Excess& excess : excesses) {
      const bool is_lost = may_be_on_missing_node || (is_incident && excess.usd <= excess.recorded_usd);
      Add(is_lost ? Cause::kLostUsage : Cause::kOwnKey, {model, excess.day, keys}, excess.usd);
    }
  }

  void AddPriceCheck(PriceCheck& check) {
    const EntryId id{check.entry.model, check.usage.day, ""};

    // Aurora adds the cost of a web search to that of the model, but a vendor may bill it without a model.
    const auto apart = usd_without_model_.find({"", check.entry.day, check.entry.keys});
    if (apart != usd_without_model_.end() && check.price_usd < 0) {
      const double missing_discount = check.discount_usd == 0 ? 1 : check.discount.value_or(1) / check.terms.multiplier;
      const double billed_usd = -check.price_usd * missing_discount;
      if (billed_usd < apart->second || NearlyEqual(billed_usd, apart->second)) {
        apart->second -= billed_usd;
        check.discount_usd += check.price_usd + billed_usd;
        check.price_usd = 0;
      }
    }

    // Without a count of tokens, another price cannot be told from more usage.
    if (!ledger_.entries.at(check.entry).charges.HasTokens()) {
      Add(Cause::kUnexplained, id, std::exchange(check.price_usd, 0));
    }
    Add(Cause::kDiscount, id, check.discount_usd);
    Add(Cause::kNotRepriced, id, check.not_repriced_usd);
    Add(check.usage.lacks_price ? Cause::kEstimatedPrice : Cause::kWrongPrice, id, check.price_usd);
  }

  bool IsSignificant(const Finding& finding) const {
    const double usd = std::abs(static_cast<double>(finding.nano_usd)) / 1e9;
    if (usd < kFindingUsdMin) {
      return false;
    }

    // No rounding explains a model on a key that Aurora has never used for it.
    const bool is_bypass = finding.cause == Cause::kOtherKey || finding.cause == Cause::kOwnKey;
    if (is_bypass && !served_.contains({finding.model, finding.keys})) {
      return true;
    }
    double billed_usd = 0;
    for (const auto& [id, entry] : ledger_.entries) {
      const bool is_of_model = finding.model.empty() || id.model == finding.model;
      const bool is_of_keys = finding.keys.empty() || id.keys == finding.keys;
      billed_usd += is_of_model && is_of_keys && !entry.usage.empty() ? entry.charges.TotalUsd() : 0;
    }
    return usd > comparison_.tolerance * billed_usd;
  }

  const Comparison& comparison_;
  const Ledger& ledger_;
  std::map<std::tuple<Cause, std::string, std::string>, Finding> findings_;
  std::map<std::pair<std::string, std::string>, std::vector<Excess>> excesses_;  // by model and keys
  std::set<std::pair<std::string, std::string>> served_;                         // models and keys that have usage
  std::map<EntryId, double> usd_without_model_;                                  // on Aurora's own keys
};

// Many differences within the tolerance can add up to one that is not.
void SettleRemainder(double tolerance, Reconciliation& result) {
  int64_t remainder = result.billed_nano_usd - result.recorded_nano_usd;
  for (const Finding& finding : result.findings) {
    remainder -= finding.nano_usd;
  }

  const double allowed_usd = std::max(kFindingUsdMin, tolerance * static_cast<double>(result.billed_nano_usd) / 1e9);
  if (std::abs(remainder) > NanoUsdOf(allowed_usd)) {
    result.findings.push_back({.cause = Cause::kUnexplained, .model = "", .keys = "", .nano_usd = remainder});
  } else {
    result.within_tolerance_nano_usd = remainder;
  }
}

}  // namespace

Reconciliation Reconcile(const Comparison& comparison) {
  Reconciliation result;
  for (const BillLine& line : comparison.bill) {
    result.billed_nano_usd += NanoUsdOf(line.usd);
  }
  for (const UsageLine& line : comparison.usage) {
    result.recorded_nano_usd += NanoUsdOf(line.usd);
  }

  const Ledger ledger = MakeLedger(comparison.bill, comparison.usage, comparison.account);
  std::vector<PriceCheck> checks = CheckPrices(ledger, comparison.prices);
  result.findings = DifferenceSplitter(comparison, ledger).Split(checks);
  SettleRemainder(comparison.tolerance, result);
  std::ranges::stable_sort(result.findings, std::greater(), [](const Finding& one) { return std::abs(one.nano_usd); });
  AddCorrections(checks, comparison.prices, result);

  result.notes = comparison.account.notes;
  for (const auto& [key, usd] : ledger.assumed_usd_by_key) {
    if (usd >= kFindingUsdMin) {
      result.notes.push_back(absl::StrFormat(
          "$%.2f of Aurora's usage has no charges on a matched key, and is set against those of key %s", usd, key));
    }
  }
  return result;
}

}  // namespace aurora::ctl::reconcile
