// Price: what a request costs. The most exact selector is used: "provider/model", then "model", "provider/" and "/". Of
// its versions, the one in force when the request began applies. If none was in force, the next selector is tried.
// A version that is only a multiplier applies to the price that the later selectors or the model catalog give.
// Source: aurora.v1.PricingSpec. Thread: immutable. Units: pico-USD per token; one USD per million tokens is a million
// of them. A cost is a whole number of nano-USD, so sums of costs are exact.
// Bounds: no allocation; a cost is limited to kCostMax.
// Always: the versions of a selector are sorted by time.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <string_view>
#include <vector>

#include "absl/numeric/int128.h"
#include "dataplane/base/types/usage_record.h"
#include "shared/base/string_map.h"

namespace aurora::model {

// Pico-USD for one token of each kind.
struct Rates {
  int64_t input = 0;
  int64_t output = 0;
  int64_t cached_input = 0;
  int64_t cache_write = 0;
  int64_t cache_write_1h = 0;
  int64_t reasoning = 0;
  int64_t audio_input = 0;
  int64_t audio_output = 0;
  int64_t image_input = 0;
  int64_t image_output = 0;
  int64_t cached_audio_input = 0;
};

// Each rate, and the one that it is derived from if a price omits it. That one comes earlier; input and output have
// none.
struct RateKind {
  int64_t Rates::* rate;
  int64_t Rates::* base;
};
inline constexpr std::array<RateKind, 11> kRateKinds = {{{&Rates::input, nullptr},
                                                         {&Rates::output, nullptr},
                                                         {&Rates::cached_input, &Rates::input},
                                                         {&Rates::cache_write, &Rates::input},
                                                         {&Rates::cache_write_1h, &Rates::cache_write},
                                                         {&Rates::reasoning, &Rates::output},
                                                         {&Rates::audio_input, &Rates::input},
                                                         {&Rates::audio_output, &Rates::output},
                                                         {&Rates::image_input, &Rates::input},
                                                         {&Rates::image_output, &Rates::output},
                                                         {&Rates::cached_audio_input, &Rates::cached_input}}};
using RateSet = uint16_t;  // a bit for each of kRateKinds

// Pico-USD for one of each of the UnitCounts.
struct UnitRates {
  static constexpr int64_t kNone = -1;  // the price does not have it

  int64_t speech_character = kNone;
  int64_t audio_second = kNone;
  int64_t web_search = kNone;
  int64_t image = kNone;
};

// What a request costs that was served in another tier, or that is longer than others.
struct OtherRates {
  ServiceTier tier = ServiceTier::kStandard;
  int64_t above_input = 0;  // for requests with more input tokens than this
  Rates rates;
  RateSet stated = 0;
};

// Where a request is processed, if a vendor charges more for that. kRegional: any location of Vertex AI but "global".
enum class PriceRegion : uint8_t { kGlobal, kUs, kEu, kFedramp, kRegional };
inline constexpr std::array<std::string_view, 5> kPriceRegionNames = {"", "us", "eu", "fedramp", "regional"};

struct Surcharge {
  PriceRegion region = PriceRegion::kGlobal;
  double multiplier = 1;
};

struct OffPeak {
  uint8_t days = 0;    // a bit for each day in UTC, from Monday on
  uint32_t hours = 0;  // a bit for each hour of those days
  double multiplier = 1;
};

struct Price {
  int64_t effective_from_s = 0;
  int64_t per_request = 0;  // nano-USD
  Rates rates;
  std::vector<OtherRates> others;
  UnitRates units = {};
  // EffectivePrice (effective_price.h) applies the following members.
  RateSet stated = 0;
  bool keeps_ratios = false;  // what it does not state keeps the ratio that it has in the model catalog
  double multiplier = 0;      // not 0: this version has no rates, and multiplies those of another price
  std::vector<Surcharge> surcharges = {};
  std::vector<OffPeak> off_peak = {};
};

using Versions = std::vector<Price>;
using Prices = StringMap<Versions>;  // by selector

inline constexpr int64_t kCostMax = 9'000'000'000'000'000'000;

// Null: no version is in force yet.
inline const Price* InForce(const Versions& versions, int64_t unix_s) {
  const auto after = std::upper_bound(versions.begin(), versions.end(), unix_s,
                                      [](int64_t at, const Price& p) { return at < p.effective_from_s; });
  return after == versions.begin() ? nullptr : &*(after - 1);
}

// What the operator has stored for a model.
struct Terms {
  const Price* stored = nullptr;  // the price with rates of its own; null: there is none
  double multiplier = 0;          // of the most exact selector before that one; 0: there is none
};

inline Terms FindTerms(const Prices& prices, std::string_view provider, std::string_view name, int64_t unix_s) {
  Terms terms;
  std::array<char, 256> text;
  if (prices.empty() || provider.size() + 1 + name.size() > text.size()) {
    return terms;
  }
  std::copy(provider.begin(), provider.end(), text.begin());
  text[provider.size()] = '/';
  std::copy(name.begin(), name.end(), text.begin() + static_cast<std::ptrdiff_t>(provider.size()) + 1);
  const std::string_view qualified(text.data(), provider.size() + 1 + name.size());
  for (const std::string_view selector :
       {qualified, name, qualified.substr(0, provider.size() + 1), std::string_view("/")}) {
    const auto found = prices.find(selector);
    const Price* price = found == prices.end() ? nullptr : InForce(found->second, unix_s);
    if (price != nullptr && price->multiplier == 0) {
      terms.stored = price;
      break;
    }
    if (price != nullptr && terms.multiplier == 0) {
      terms.multiplier = price->multiplier;
    }
  }
  return terms;
}

inline const Price* FindPrice(const Prices& prices, std::string_view provider, std::string_view name, int64_t unix_s) {
  return FindTerms(prices, provider, name, unix_s).stored;
}

inline bool HasTier(const Price& price, ServiceTier tier) {
  return std::any_of(price.others.begin(), price.others.end(),
                     [tier](const OtherRates& other) { return other.tier == tier; });
}

// OpenAI also calls its priority tier "fast".
inline ServiceTier PricedTier(const Price& price, ServiceTier tier) {
  return tier == ServiceTier::kFast && !HasTier(price, tier) ? ServiceTier::kPriority : tier;
}

// The rates of the request's tier, or the standard ones if the price does not know that tier. Of several, those for the
// longest input that the request exceeds.
inline const Rates& RatesFor(const Price& price, const TokenCounts& tokens) {
  const ServiceTier tier = PricedTier(price, tokens.tier);
  const OtherRates* best = nullptr;
  for (const OtherRates& other : price.others) {
    const bool fits = (other.tier == tier || other.tier == ServiceTier::kStandard) &&
                      (other.above_input == 0 || tokens.input > other.above_input);
    const bool better = best == nullptr ||
                        (other.tier != best->tier ? other.tier == tier : other.above_input > best->above_input);
    best = fits && better ? &other : best;
  }
  return best == nullptr ? price.rates : best->rates;
}

// In pico-USD. `Int` must hold the result.
template <class Int>
Int SumOf(const Rates& r, const TokenCounts& tokens) {
  const auto count = [](int64_t n) { return Int(std::max<int64_t>(n, 0)); };
  const Int cached = count(tokens.cached_input);
  const Int written = count(tokens.cache_creation_input);
  const Int long_written = std::min(count(tokens.cache_creation_1h_input), written);
  const Int audio_in = count(tokens.audio_input);
  const Int reasoning = count(tokens.reasoning);
  const Int audio_out = count(tokens.audio_output);
  const Int input = std::max(count(tokens.input) - cached - written - audio_in, Int(0));
  const Int output = std::max(count(tokens.output) - reasoning - audio_out, Int(0));
  const Int image_in = std::min(count(tokens.image_input), input);  // the others were cached
  const Int image_out = std::min(count(tokens.image_output), output);
  const Int cached_audio = std::min(count(tokens.cached_audio_input), cached);
  return (input - image_in) * r.input + image_in * r.image_input + (cached - cached_audio) * r.cached_input +
         cached_audio * r.cached_audio_input +
         (written - long_written) * r.cache_write + long_written * r.cache_write_1h + audio_in * r.audio_input +
         (output - image_out) * r.output + image_out * r.image_output + reasoning * r.reasoning +
         audio_out * r.audio_output;
}

// Without the UnitCounts (charge.h). A token costs up to 10^12 pico-USD, and a response may report 10^15 tokens.
inline int64_t CostOf(const Price& price, const TokenCounts& tokens) {
  constexpr int64_t kFewTokens = 1 << 20;  // then 64 bits hold every sum
  const Rates& rates = RatesFor(price, tokens);
  const int64_t special = tokens.cached_input | tokens.cache_creation_input | tokens.audio_input |
                          tokens.audio_output | tokens.reasoning | tokens.image_input | tokens.image_output;
  const int64_t plain = tokens.input | tokens.output;
  if (special == 0 && plain >= 0 && plain < kFewTokens) [[likely]] {
    return (tokens.input * rates.input + tokens.output * rates.output + 500) / 1000 + price.per_request;
  }
  if (const int64_t all = special | plain; all >= 0 && all < kFewTokens) {
    return (SumOf<int64_t>(rates, tokens) + 500) / 1000 + price.per_request;
  }
  const absl::int128 pico = SumOf<absl::int128>(rates, tokens);
  return static_cast<int64_t>(std::min<absl::int128>((pico + 500) / 1000 + price.per_request, kCostMax));
}

}  // namespace aurora::model
