// Converts prices from USD per million tokens, with any number of decimals, into whole pico-USD per token.
#include <cmath>

#include "aurora/v1/policy.pb.h"
#include "dataplane/snapshot/builder/convert.h"
#include "shared/base/status.h"

namespace aurora::snapshot {
namespace {

int64_t PerToken(double usd_per_mtok) {
  return std::llround(usd_per_mtok * 1e6);
}

model::ServiceTier TierOf(std::string_view name) {
  return name == "flex"       ? model::ServiceTier::kFlex
         : name == "priority" ? model::ServiceTier::kPriority
         : name == "batch"    ? model::ServiceTier::kBatch
                              : model::ServiceTier::kStandard;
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
  return r;
}

}  // namespace

model::Price ConvertPrice(const v1::PricingSpec& spec) {
  model::Price out;
  out.effective_from_s = spec.effective_from().seconds();
  out.per_request = std::llround(spec.per_request() * 1e9);
  out.rates = RatesOf(spec, spec);
  for (const v1::PricingTier& tier : spec.tiers()) {
    out.others.push_back({TierOf(tier.service_tier()), tier.above_input_tokens(), RatesOf(tier, spec)});
  }
  return out;
}

absl::StatusOr<SelectorPrice> ConvertPrice(std::string_view spec) {
  v1::PricingSpec proto;
  if (!proto.ParseFromArray(spec.data(), static_cast<int>(spec.size()))) {
    return InvalidArgument("Pricing: the stored bytes do not parse");
  }
  return SelectorPrice{proto.selector(), ConvertPrice(proto)};
}

}  // namespace aurora::snapshot
