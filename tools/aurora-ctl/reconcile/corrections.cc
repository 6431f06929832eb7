#include "tools/aurora-ctl/reconcile/corrections.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "shared/protojson/protojson.h"

namespace aurora::ctl::reconcile {
namespace {

using CheckList = std::vector<const PriceCheck*>;  // ordered by day
using CommandList = std::vector<std::string>;

// A price to store from a day on. It has a multiplier or rates.
struct PriceVersion {
  int64_t day = 0;
  std::optional<double> multiplier = {};
  BaseRates rates = {};
};

// A node stores prices only for such names, and a shell needs no quotes for them.
bool IsStorableSelector(const std::string& selector) {
  constexpr size_t kSelectorBytesMax = 128;
  const auto is_allowed = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || std::string_view("._:/@+-").contains(c);
  };
  return selector.size() <= kSelectorBytesMax && std::ranges::all_of(selector, is_allowed);
}

// `pricing set` rejects "1.125", which some countries read as 1125, so such a number gets a fourth decimal.
std::string FlagValueOf(double number) {
  const std::string text = absl::StrFormat("%.5g", number);
  const size_t point = text.find('.');
  const bool is_ambiguous = number >= 1 && point != std::string::npos && text.size() - point == std::size(".125") - 1;
  return is_ambiguous ? text + "0" : text;
}

std::string FlagsOfVersion(const PriceVersion& version) {
  if (version.multiplier.has_value()) {
    return " --multiplier " + FlagValueOf(*version.multiplier);
  }
  constexpr std::array<const char*, kTokenClasses> kFlags = {"--input", "--cached-input", "--cache-write", "--output"};
  std::string flags;
  for (size_t i = 0; i < kTokenClasses; ++i) {
    // A price needs a rate for output, which the bill lacks for embeddings.
    if (version.rates[i].has_value() || i == kOutputTokens) {
      absl::StrAppend(&flags, " ", kFlags[i], " ", FlagValueOf(version.rates[i].value_or(0)));
    }
  }
  return flags;
}

// Adds the rates that the latest version lacks to it if they agree otherwise, because a day may have no cache reads.
void AppendVersion(const PriceVersion& next, std::vector<PriceVersion>& versions) {
  const auto agree = [](std::optional<double> a, std::optional<double> b) {
    return !a.has_value() || !b.has_value() || NearlyEqual(*a, *b);
  };
  const bool continues = !versions.empty() && agree(versions.back().multiplier, next.multiplier) &&
                         std::ranges::equal(versions.back().rates, next.rates, agree);
  if (continues) {
    for (size_t i = 0; i < kTokenClasses; ++i) {
      versions.back().rates[i] = versions.back().rates[i].has_value() ? versions.back().rates[i] : next.rates[i];
    }
  } else if (versions.empty() || versions.back().day < next.day) {
    versions.push_back(next);
  }
}

// Returns the checks from the first day on which something is wrong. Later days that are right stay among them,
// because a new price would change them too.
CheckList FromFirstError(CheckList checks) {
  const auto is_wrong = [](const PriceCheck* check) { return check->discount_usd != 0 || check->price_usd != 0; };
  const auto first = std::ranges::find_if(checks, is_wrong);
  const int64_t first_day = first == checks.end() ? INT64_MAX : (*first)->usage.day;
  std::erase_if(checks, [first_day](const PriceCheck* check) { return check->usage.day < first_day; });
  return checks;
}

std::vector<PriceVersion> DiscountVersionsOf(const CheckList& checks) {
  std::vector<PriceVersion> versions;
  for (const PriceCheck* check : checks) {
    if (check->discount.has_value() && check->terms.custom == nullptr) {
      AppendVersion({.day = check->usage.day, .multiplier = check->discount}, versions);
    }
  }
  return versions;
}

// Where the bill does not show the base rates, as for batches, one multiplier makes at least the total right.
std::vector<PriceVersion> PriceVersionsOf(const CheckList& checks) {
  const auto shows_rates = [](const PriceCheck* check) {
    const bool needs_output = check->usage.tokens[kOutputTokens] > 0;
    return check->rates.has_value() && (!needs_output || (*check->rates)[kOutputTokens].has_value());
  };
  std::vector<PriceVersion> versions;
  double billed_usd = 0;
  double unscaled_usd = 0;
  for (const PriceCheck* check : checks) {
    billed_usd += check->worth.usd;
    unscaled_usd += check->usage.usd / check->terms.multiplier;
    if (shows_rates(check)) {
      const int64_t day = versions.empty() ? checks.front()->usage.day : check->usage.day;
      AppendVersion({.day = day, .rates = check->rates.value_or(BaseRates())}, versions);
    }
  }

  if (versions.empty() && unscaled_usd > 0) {
    versions.push_back({.day = checks.front()->usage.day, .multiplier = billed_usd / unscaled_usd});
  }
  return versions;
}

// A stored price cannot change and overrides earlier ones. So those that begin on the days to correct are deleted.
CommandList CommandsToStore(const std::string& selector, const std::vector<PriceVersion>& versions, int64_t last_day,
                            const std::vector<StoredPrice>& prices) {
  const auto is_out_of_range = [](const PriceVersion& version) {
    return version.multiplier.value_or(1) < 0.01 || version.multiplier.value_or(1) > 10;
  };
  if (versions.empty() || !IsStorableSelector(selector) || std::ranges::any_of(versions, is_out_of_range)) {
    return {};
  }

  CommandList commands;
  const DayRange days{versions.front().day, last_day + 1};
  for (const StoredPrice& price : prices) {
    if (price.selector != selector || !days.Contains(price.effective_from_s / kSecondsPerDay)) {
      continue;
    }
    if (price.has_rates && versions.front().multiplier.has_value()) {
      return {};  // The multiplier was computed for the rates that would be deleted.
    }
    const std::string name = selector + "@" + protojson::FormatTime(price.effective_from_s, 0);
    commands.push_back("aurora-ctl pricing delete " + name);
  }
  for (const PriceVersion& version : versions) {
    const std::string name = selector + "@" + DateOfDay(version.day);
    commands.push_back(absl::StrCat("aurora-ctl pricing set ", name, FlagsOfVersion(version)));
  }
  return commands;
}

// Returns true if all models have the same discount on each day.
bool HasOneDiscount(const CheckList& checks) {
  std::map<int64_t, double> by_day;
  return std::ranges::all_of(checks, [&by_day](const PriceCheck* check) {
    const double discount = check->discount.value_or(1);
    return NearlyEqual(by_day.try_emplace(check->usage.day, discount).first->second, discount);
  });
}

void AppendNewCommands(const CommandList& commands, CommandList& all) {
  for (const std::string& command : commands) {
    if (!std::ranges::contains(all, command)) {
      all.push_back(command);
    }
  }
}

class Corrector {
 public:
  Corrector(const std::vector<PriceCheck>& checks, const std::vector<StoredPrice>& prices,
            const std::vector<Finding>& findings)
      : prices_(prices) {
    for (const PriceCheck& check : checks) {
      by_model_[{check.usage.provider, check.usage.model}].push_back(&check);
      if (check.terms.custom == nullptr && !check.terms.multiplier_is_of_model && check.discount.has_value()) {
        by_provider_[check.usage.provider].push_back(&check);
      }
    }
    for (const Finding& finding : findings) {
      if (finding.cause == Cause::kWrongPrice || finding.cause == Cause::kEstimatedPrice) {
        mispriced_.insert(finding.model);
      }
    }
  }

  // Returns the commands for each provider and name under which Aurora has the finding's model.
  CommandList CommandsOf(const Finding& finding) {
    CommandList commands;
    for (const auto& [name, checks] : by_model_) {
      if (checks.front()->entry.model == finding.model) {
        AppendNewCommands(finding.cause == Cause::kDiscount ? ForDiscount(checks) : ForPrice(checks), commands);
      }
    }
    return commands;
  }

  // The first day from which a returned command changes a price.
  int64_t first_day() const { return first_day_; }

 private:
  bool NeedsPrice(const CheckList& checks) const {
    const auto has_wrong_price = [](const PriceCheck* check) { return check->price_usd != 0; };
    return mispriced_.contains(checks.front()->entry.model) && std::ranges::any_of(checks, has_wrong_price);
  }

  CommandList ForPrice(const CheckList& checks) {
    if (!NeedsPrice(checks)) {
      return {};
    }
    const UsageLine& last = checks.back()->usage;
    return Store(last.provider + "/" + last.model, PriceVersionsOf(FromFirstError(checks)), last.day);
  }

  CommandList ForDiscount(const CheckList& checks) {
    if (std::ranges::none_of(checks, [](const PriceCheck* check) { return check->discount_usd != 0; })) {
      return {};
    }
    const UsageLine& last = checks.back()->usage;
    const CheckList of_provider = FromFirstError(by_provider_[last.provider]);
    const bool has_own_multiplier =
        std::ranges::any_of(checks, [](const PriceCheck* check) { return check->terms.multiplier_is_of_model; });
    if (!has_own_multiplier && !of_provider.empty() && HasOneDiscount(of_provider)) {
      return Store(last.provider + "/", DiscountVersionsOf(of_provider), of_provider.back()->usage.day);
    }

    // A new price has the discount in it, and a multiplier of the same name and date would conflict with it.
    if (NeedsPrice(checks)) {
      return ForPrice(checks);
    }
    return Store(last.provider + "/" + last.model, DiscountVersionsOf(FromFirstError(checks)), last.day);
  }

  CommandList Store(const std::string& selector, const std::vector<PriceVersion>& versions, int64_t last_day) {
    CommandList commands = CommandsToStore(selector, versions, last_day, prices_);
    if (!commands.empty()) {
      first_day_ = std::min(first_day_, versions.front().day);
    }
    return commands;
  }

  const std::vector<StoredPrice>& prices_;
  std::map<std::pair<std::string, std::string>, CheckList> by_model_;  // by provider and Aurora's name of the model
  std::map<std::string, CheckList> by_provider_;  // those to which a multiplier of the provider would apply
  std::set<std::string> mispriced_;
  int64_t first_day_ = INT64_MAX;
};

}  // namespace

void AddCorrections(const std::vector<PriceCheck>& checks, const std::vector<StoredPrice>& prices,
                    Reconciliation& result) {
  constexpr std::array kCorrectable = {Cause::kDiscount, Cause::kWrongPrice, Cause::kEstimatedPrice};
  Corrector corrector(checks, prices, result.findings);
  int64_t reprice_from = INT64_MAX;
  for (Finding& finding : result.findings) {
    if (finding.cause == Cause::kNotRepriced) {
      reprice_from = std::min(reprice_from, finding.nano_usd_by_day.begin()->first);
    } else if (std::ranges::contains(kCorrectable, finding.cause)) {
      finding.commands = corrector.CommandsOf(finding);
      AppendNewCommands(finding.commands, result.commands);
    }
  }

  reprice_from = std::min(reprice_from, corrector.first_day());
  if (reprice_from != INT64_MAX) {
    result.commands.push_back("aurora-ctl usage reprice --since " + DateOfDay(reprice_from));
  }
}

}  // namespace aurora::ctl::reconcile
