#include "dataplane/base/types/effective_price.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace aurora::model {
namespace {

constexpr int64_t kTokenRateMax = 1'000'000'000'000;
constexpr int64_t kUnitRateMax = 1'000'000'000'000'000'000;
constexpr int64_t kRequestRateMax = 1'000'000'000'000'000;
constexpr std::array kUnitKinds = {&UnitRates::speech_character, &UnitRates::audio_second, &UnitRates::web_search,
                                   &UnitRates::image};

int64_t Scaled(int64_t amount, double factor, int64_t max = kTokenRateMax) {
  return std::llround(std::min(static_cast<double>(amount) * factor, static_cast<double>(max)));
}

// A rate of 0 in the catalog says nothing about proportions.
double RatioOf(int64_t rate, int64_t base) {
  return base == 0 ? 1 : static_cast<double>(rate) / static_cast<double>(base);
}

bool IsStated(RateSet stated, size_t kind) {
  return ((stated >> kind) & 1U) != 0;
}

void MultiplyTokenRates(double multiplier, Price& price) {
  for (const RateKind& kind : kRateKinds) {
    price.rates.*kind.rate = Scaled(price.rates.*kind.rate, multiplier);
    for (OtherRates& other : price.others) {
      other.rates.*kind.rate = Scaled(other.rates.*kind.rate, multiplier);
    }
  }
}

void FillStandardRates(const Rates& listed, Price& price) {
  Rates& rates = price.rates;
  if (!IsStated(price.stated, 0) && listed.output > 0) {
    rates.input = Scaled(rates.output, RatioOf(listed.input, listed.output));
  }
  if (!IsStated(price.stated, 1)) {
    rates.output = listed.input == 0 ? listed.output : Scaled(rates.input, RatioOf(listed.output, listed.input));
  }
  for (size_t i = 0; i < kRateKinds.size(); ++i) {
    if (const auto [rate, base] = kRateKinds[i]; base != nullptr && !IsStated(price.stated, i)) {
      rates.*rate = Scaled(rates.*base, RatioOf(listed.*rate, listed.*base));
    }
  }
}

// A rate that the standard tier states changes as it does between the catalog's tiers. Others follow their base.
void FillTierRates(const Price& listed, const Price& price, OtherRates& tier) {
  const TokenCounts request{.input = tier.above_input + 1, .tier = tier.tier};
  const Rates& model = RatesFor(listed, request);
  for (size_t i = 0; i < kRateKinds.size(); ++i) {
    const auto [rate, base] = kRateKinds[i];
    if (IsStated(tier.stated, i)) {
      continue;
    }
    if (base == nullptr || IsStated(price.stated, i)) {
      tier.rates.*rate = Scaled(price.rates.*rate, RatioOf(model.*rate, listed.rates.*rate));
    } else {
      tier.rates.*rate = Scaled(tier.rates.*base, RatioOf(model.*rate, model.*base));
    }
  }
}

// The operator's own threshold for long requests replaces those of the catalog in the same service tier.
void AddListedTiers(const Price& stored, const Price& listed, Price& price) {
  for (const OtherRates& tier : listed.others) {
    const auto replaces = [&tier](const OtherRates& own) {
      return own.tier == tier.tier && (own.above_input > 0) == (tier.above_input > 0);
    };
    if (std::ranges::none_of(stored.others, replaces)) {
      price.others.push_back({tier.tier, tier.above_input, {}});
    }
  }
}

// Searches and other units keep their ratio to the tokens. A price without tokens has nothing to compare.
void FillUnitRates(const Price& listed, Price& price) {
  const int64_t own = price.rates.input + price.rates.output;
  const int64_t theirs = listed.rates.input + listed.rates.output;
  if (own == 0 || theirs == 0) {
    return;
  }
  for (const auto kind : kUnitKinds) {
    if (price.units.*kind == UnitRates::kNone && listed.units.*kind != UnitRates::kNone) {
      price.units.*kind = Scaled(listed.units.*kind, RatioOf(own, theirs), kUnitRateMax);
    }
  }
  if (price.per_request == 0) {
    price.per_request = Scaled(listed.per_request, RatioOf(own, theirs), kRequestRateMax);
  }
}

Price Derive(const DerivedPrices::Key& key) {
  Price price = *key.price;
  if (key.ratios != nullptr) {
    FillStandardRates(key.ratios->rates, price);
    AddListedTiers(*key.price, *key.ratios, price);
    for (OtherRates& tier : price.others) {
      FillTierRates(*key.ratios, price, tier);
    }
    FillUnitRates(*key.ratios, price);
  }
  Multiply(key.multiplier, price);
  MultiplyTokenRates(key.token_multiplier, price);
  return price;
}

double SurchargeIn(const Price& price, PriceRegion region) {
  const auto found = std::ranges::find(price.surcharges, region, &Surcharge::region);
  return found == price.surcharges.end() ? 1 : found->multiplier;
}

// A stored price is what the provider's URL costs, so it takes from the catalog only what a single request can choose.
double SurchargeOf(const Catalog& catalog, const DerivedPrices::Key& key, const Occasion& occasion) {
  const Price& price = *key.price;
  if (occasion.us_only) {
    return SurchargeIn(price.surcharges.empty() && key.ratios != nullptr ? *key.ratios : price, PriceRegion::kUs);
  }
  if (price.surcharges.empty() || catalog.price_regions.empty()) {
    return 1;
  }
  const auto found = catalog.price_regions.find(occasion.provider);
  return found == catalog.price_regions.end() ? 1 : SurchargeIn(price, found->second);
}

double OffPeakMultiplier(const Price& price, int64_t unix_s) {
  constexpr uint64_t kWeekdayOfEpoch = 3;  // a Thursday
  for (const OffPeak& period : price.off_peak) {
    const uint64_t hours = static_cast<uint64_t>(unix_s) / 3600;
    const bool on_day = ((period.days >> ((hours / 24 + kWeekdayOfEpoch) % 7)) & 1U) != 0;
    if (on_day && ((period.hours >> (hours % 24)) & 1U) != 0) {
      return period.multiplier;
    }
  }
  return 1;
}

}  // namespace

const Price* EffectivePrice(const Catalog& catalog, const Terms& terms, const Price* listed, const Occasion& occasion) {
  const Price* const price = terms.stored != nullptr ? terms.stored : listed;
  if (price == nullptr) {
    return nullptr;
  }

  DerivedPrices::Key key{price, price->keeps_ratios ? listed : nullptr, terms.multiplier == 0 ? 1 : terms.multiplier};
  key.token_multiplier = SurchargeOf(catalog, key, occasion) * OffPeakMultiplier(*price, occasion.unix_s);
  return key == DerivedPrices::Key{price} ? price : &catalog.derived_prices.Get(key, Derive);
}

int64_t Multiplied(int64_t nano_usd, const Terms& terms) {
  return terms.multiplier == 0 ? nano_usd : Scaled(nano_usd, terms.multiplier, kCostMax);
}

void Multiply(double multiplier, Price& price) {
  if (multiplier == 1) {
    return;
  }
  MultiplyTokenRates(multiplier, price);
  price.per_request = Scaled(price.per_request, multiplier, kRequestRateMax);
  for (const auto kind : kUnitKinds) {
    if (price.units.*kind != UnitRates::kNone) {
      price.units.*kind = Scaled(price.units.*kind, multiplier, kUnitRateMax);
    }
  }
}

PriceRegion PriceRegionOf(const Provider& provider) {
  constexpr std::pair<std::string_view, PriceRegion> kHosts[] = {{"us.api.openai.com", PriceRegion::kUs},
                                                                 {"eu.api.openai.com", PriceRegion::kEu},
                                                                 {"gov.api.openai.com", PriceRegion::kFedramp}};
  for (const auto& [host, region] : kHosts) {
    if (provider.host == host) {
      return region;
    }
  }

  // A private endpoint of Vertex AI may have any name, but its path has the location.
  const bool is_at_google = provider.host.contains("aiplatform.") && provider.host.ends_with(".googleapis.com");
  if (provider.type != ProviderType::kVertex && !is_at_google) {
    return PriceRegion::kGlobal;
  }
  const bool is_regional = provider.base_path.contains("/locations/")
                               ? !provider.base_path.contains("/locations/global")
                               : is_at_google && provider.host != "aiplatform.googleapis.com";
  return is_regional ? PriceRegion::kRegional : PriceRegion::kGlobal;
}

}  // namespace aurora::model
