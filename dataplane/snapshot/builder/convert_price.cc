// Converts prices from USD per million tokens, with any number of decimals, into whole pico-USD per token.
#include <algorithm>
#include <cmath>
#include <optional>

#include "aurora/v1/policy.pb.h"
#include "dataplane/base/types/effective_price.h"
#include "dataplane/snapshot/builder/convert.h"
#include "shared/base/status.h"
#include "shared/fields/stored_form.h"
#include "shared/schema/kinds.h"

namespace aurora::snapshot {
namespace {

int64_t PerToken(double usd_per_mtok) {
  return std::llround(usd_per_mtok * 1e6);
}

// Empty: a later version has stored it.
std::optional<model::ServiceTier> TierOf(std::string_view name) {
  const auto& names = model::kServiceTierNames;
  const auto* const at = std::find(names.begin(), names.end(), name);
  return at == names.end() ? std::nullopt : std::optional(static_cast<model::ServiceTier>(at - names.begin()));
}

model::UnitRates UnitRatesOf(const v1::PricingSpec& spec) {
  const auto pico = [](bool set, double usd) { return set ? std::llround(usd * 1e12) : model::UnitRates::kNone; };
  return {.speech_character = pico(spec.has_per_mchar(), spec.per_mchar() / 1e6),
          .audio_second = pico(spec.has_per_audio_minute(), spec.per_audio_minute() / 60),
          .web_search = pico(spec.has_per_web_search(), spec.per_web_search()),
          .image = pico(spec.has_per_image(), spec.per_image())};
}

double InputOf(const v1::PricingSpec& spec, const v1::PricingSpec&) {
  return spec.input_per_mtok();
}
double OutputOf(const v1::PricingSpec& spec, const v1::PricingSpec&) {
  return spec.output_per_mtok();
}
double InputOf(const v1::PricingTier& tier, const v1::PricingSpec& standard) {
  return tier.has_input_per_mtok() ? tier.input_per_mtok() : standard.input_per_mtok();
}
double OutputOf(const v1::PricingTier& tier, const v1::PricingSpec& standard) {
  return tier.has_output_per_mtok() ? tier.output_per_mtok() : standard.output_per_mtok();
}

// Both messages name their prices alike. `standard`: what a tier takes over that has no price of its own.
template <class Spec>
model::Rates RatesOf(const Spec& spec, const v1::PricingSpec& standard) {
  const auto choose = [](bool own, double price, bool taken, double other, int64_t otherwise) {
    return own ? PerToken(price) : taken ? PerToken(other) : otherwise;
  };
  model::Rates r;
  r.input = PerToken(InputOf(spec, standard));
  r.output = PerToken(OutputOf(spec, standard));
  r.cached_input = choose(spec.has_cached_input_per_mtok(), spec.cached_input_per_mtok(),
                          standard.has_cached_input_per_mtok(), standard.cached_input_per_mtok(), r.input);
  r.cache_write = choose(spec.has_cache_write_per_mtok(), spec.cache_write_per_mtok(),
                         standard.has_cache_write_per_mtok(), standard.cache_write_per_mtok(), r.input);
  r.cache_write_1h = choose(spec.has_cache_write_1h_per_mtok(), spec.cache_write_1h_per_mtok(),
                            standard.has_cache_write_1h_per_mtok(), standard.cache_write_1h_per_mtok(), r.cache_write);
  r.reasoning = choose(spec.has_reasoning_output_per_mtok(), spec.reasoning_output_per_mtok(),
                       standard.has_reasoning_output_per_mtok(), standard.reasoning_output_per_mtok(), r.output);
  r.audio_input = choose(spec.has_audio_input_per_mtok(), spec.audio_input_per_mtok(),
                         standard.has_audio_input_per_mtok(), standard.audio_input_per_mtok(), r.input);
  r.audio_output = choose(spec.has_audio_output_per_mtok(), spec.audio_output_per_mtok(),
                          standard.has_audio_output_per_mtok(), standard.audio_output_per_mtok(), r.output);
  r.image_input = choose(spec.has_image_input_per_mtok(), spec.image_input_per_mtok(),
                         standard.has_image_input_per_mtok(), standard.image_input_per_mtok(), r.input);
  r.image_output = choose(spec.has_image_output_per_mtok(), spec.image_output_per_mtok(),
                          standard.has_image_output_per_mtok(), standard.image_output_per_mtok(), r.output);
  r.cached_audio_input =
      choose(spec.has_cached_audio_input_per_mtok(), spec.cached_audio_input_per_mtok(),
             standard.has_cached_audio_input_per_mtok(), standard.cached_audio_input_per_mtok(), r.cached_input);
  return r;
}

// In the order of model::kRateKinds.
template <class Spec>
model::RateSet StatedRatesOf(const Spec& spec) {
  const std::array<bool, model::kRateKinds.size()> stated = {spec.has_input_per_mtok(),
                                                             spec.has_output_per_mtok(),
                                                             spec.has_cached_input_per_mtok(),
                                                             spec.has_cache_write_per_mtok(),
                                                             spec.has_cache_write_1h_per_mtok(),
                                                             spec.has_reasoning_output_per_mtok(),
                                                             spec.has_audio_input_per_mtok(),
                                                             spec.has_audio_output_per_mtok(),
                                                             spec.has_image_input_per_mtok(),
                                                             spec.has_image_output_per_mtok(),
                                                             spec.has_cached_audio_input_per_mtok()};
  unsigned bits = 0;
  for (size_t i = 0; i < stated.size(); ++i) {
    bits |= stated[i] ? 1U << i : 0U;
  }
  return static_cast<model::RateSet>(bits);
}

model::OffPeak OffPeakOf(const v1::PricingOffPeak& period) {
  constexpr uint8_t kWeekdays = 0b0011111;
  constexpr uint8_t kWeekend = 0b1100000;
  model::OffPeak out{.days = kWeekdays | kWeekend, .multiplier = period.multiplier()};
  if (!period.days().empty()) {
    out.days = period.days() == "weekend" ? kWeekend : kWeekdays;
  }

  // A period that ends before it begins covers both ends of the day.
  for (int hour = 0; hour < 24; ++hour) {
    const bool has_begun = hour >= period.from_hour();
    const bool has_ended = hour >= period.until_hour();
    const bool wraps = period.until_hour() <= period.from_hour();
    if (wraps ? has_begun || !has_ended : has_begun && !has_ended) {
      out.hours |= 1U << hour;
    }
  }
  return out;
}

}  // namespace

model::Price ConvertPrice(const v1::PricingSpec& spec) {
  model::Price out;
  out.effective_from_s = spec.effective_from().seconds();
  out.per_request = std::llround(spec.per_request() * 1e9);
  out.rates = RatesOf(spec, spec);
  out.units = UnitRatesOf(spec);
  for (const v1::PricingTier& tier : spec.tiers()) {
    if (const std::optional<model::ServiceTier> known = TierOf(tier.service_tier())) {
      out.others.push_back({*known, tier.above_input_tokens(), RatesOf(tier, spec), StatedRatesOf(tier)});
    }
  }
  out.stated = StatedRatesOf(spec);

  for (const v1::PricingSurcharge& surcharge : spec.surcharges()) {
    const auto& names = model::kPriceRegionNames;
    if (const auto* const at = std::ranges::find(names, surcharge.region()); at != names.end()) {
      out.surcharges.push_back({static_cast<model::PriceRegion>(at - names.begin()), surcharge.multiplier()});
    }
  }
  for (const v1::PricingOffPeak& period : spec.off_peak()) {
    out.off_peak.push_back(OffPeakOf(period));
  }
  if (fields::IsOnlyMultiplier(spec)) {
    out.multiplier = spec.multiplier();
  } else if (spec.has_multiplier()) {
    model::Multiply(spec.multiplier(), out);
  }
  return out;
}

absl::StatusOr<SelectorPrice> ConvertPrice(std::string_view spec) {
  v1::PricingSpec proto;
  if (!proto.ParseFromString(fields::FromStoredForm(schema::kPricing, spec))) {
    return InvalidArgument("Pricing: the stored bytes do not parse");
  }
  SelectorPrice out{proto.selector(), ConvertPrice(proto)};
  out.price.keeps_ratios = fields::KeepsCatalogRatios(spec);
  return out;
}

}  // namespace aurora::snapshot
