#include "shared/litellm/prices/rates.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "shared/base/status.h"
#include "shared/litellm/advice.h"
#include "shared/litellm/prices/conditions.h"
#include "shared/protojson/protojson.h"

namespace aurora::litellm {
namespace {

// Their names lack the suffixes of tiers and of long input.
struct TokenRate {
  const char* ours;
  const char* theirs;
  const char* or_theirs;
  const char* defaults_to;  // "": 0
};
constexpr TokenRate kTokenRates[] = {
    {"input_per_mtok", "input_cost_per_token", "", ""},
    {"output_per_mtok", "output_cost_per_token", "output_cost_per_image_token", ""},
    {"cached_input_per_mtok", "cache_read_input_token_cost", "input_cost_per_token_cache_hit", "input_per_mtok"},
    {"cache_write_per_mtok", "cache_creation_input_token_cost", "", "input_per_mtok"},
    {"cache_write_1h_per_mtok", "cache_creation_input_token_cost_above_1hr",
     "cache_creation_input_token_cost_above_12hr", "cache_write_per_mtok"},
    {"reasoning_output_per_mtok", "output_cost_per_reasoning_token", "", "output_per_mtok"},
    {"audio_input_per_mtok", "input_cost_per_audio_token", "", "input_per_mtok"},
    {"cached_audio_input_per_mtok", "cache_read_input_audio_token_cost", "", "cached_input_per_mtok"},
    {"audio_output_per_mtok", "output_cost_per_audio_token", "", "output_per_mtok"},
    {"image_input_per_mtok", "input_cost_per_image_token", "", "input_per_mtok"},
    {"image_output_per_mtok", "output_cost_per_image_token", "", "output_per_mtok"},
};

struct UnitRate {
  std::string_view mode;
  const char* ours;
  std::string_view theirs;
  double factor;  // how many of their units make one of ours
};
constexpr UnitRate kUnitRates[] = {
    {"image_generation", "per_image", "output_cost_per_image", 1},
    {"image_edit", "per_image", "output_cost_per_image", 1},
    {"ocr", "per_image", "ocr_cost_per_page", 1},
    {"video_generation", "per_audio_minute", "output_cost_per_second", 60},
    {"video_generation", "per_audio_minute", "output_cost_per_video_per_second", 60},
    {"rerank", "per_request", "input_cost_per_query", 1},
    {"audio_speech", "per_mchar", "input_cost_per_character", 1000000},
    {"audio_transcription", "per_audio_minute", "input_cost_per_second", 60},
};

constexpr std::string_view kOtherApplied =
    "input_cost_per_request search_context_cost_per_query tiered_pricing scheduled_pricing off_peak_pricing "
    "provider_specific_entry.fast provider_specific_entry.us regional_processing_uplift_multiplier_us "
    "regional_processing_uplift_multiplier_eu fedramp_uplift_multiplier regional_endpoint_uplift_multiplier";

// LiteLLM's code, and not its list, has two defaults: batches cost half, and so does cached input at Fireworks. Aurora
// assumes the first only for the vendors whose Batch API has this discount.
constexpr std::string_view kHalfPriceBatches = "openai azure anthropic gemini mistral groq";

// The price fields that Aurora does not apply, and why.
constexpr std::pair<std::string_view, std::string_view> kIgnoredPrices[] = {
    {"background_completion_window_discount_multiplier_*", "usage does not name the window; the regular price applies"},
    {"cache_creation_input_audio_token_cost", "Realtime and Live sessions report no cache writes"},
    {"input_cost_per_text_message", "usage does not report messages"},
    {"output_cost_per_second_* output_cost_per_video_per_second_*", "the resolution of a video is not counted"},
    {"annotation_cost_per_page", "a page with annotations has the price of a plain one"},
    {"*_per_video_*", "video is not counted separately; its tokens have the price of text"},
    {"cache_read_input_image_token_cost", "cached images are not counted, and have the price of cached text"},
    {"explicit_cache_read_input_token_cost", "usage does not name the kind of cache; the implicit one's price applies"},
    {"*_per_pixel output_cost_per_image_* input_cost_per_image", "image sizes and input images are not counted"},
    {"input_cost_per_audio_per_second output_cost_per_character", "usage does not report this unit"},
    {"cost_per_second", "provisioned capacity is paid by time, and not by request"},
    {"code_interpreter_cost_per_session google_maps_grounding_cost_per_query", "usage does not report these tools"},
    {"citation_cost_per_token", "Perplexity reports the cost of each response, which takes precedence"},
    {"search_free_requests", "the allowance belongs to the account, which others may use too"},
    {"web_search_billing_unit", "the capability bills_each_query has it"},
    {"provider_specific_entry.realtime_* provider_specific_entry.transcription_*", "it is a flag, and no price"},
    {"*_decisions", "a price depends on the model, and not on the route"},
};

// Their suffix, and our service tier.
constexpr std::pair<const char*, const char*> kServiceTiers[] = {
    {"", ""}, {"_flex", "flex"}, {"_priority", "priority"}, {"_batches", "batch"}, {"_ultrafast", "ultrafast"}};

double AmountIn(const Json& object, std::string_view name) {
  const Json& value = MemberOf(object, name);
  return value.is_number() ? std::clamp(value.get<double>(), 0.0, 1e9) : 0;
}

// Rounding removes the error of a multiplication.
Json Usd(double amount) {
  const double rounded = std::round(amount * 1e9) / 1e9;
  return rounded == std::floor(rounded) && rounded < 1e15 ? Json(static_cast<int64_t>(rounded)) : Json(rounded);
}

std::string LongInputSuffix(int64_t thousands) {
  return thousands == 0 ? "" : "_above_" + std::to_string(thousands) + "k_tokens";
}

// 200 for "input_cost_per_token_above_200k_tokens"; 0: the field has no such part.
uint32_t LongInputOf(std::string_view field) {
  const size_t end = field.find("k_tokens");
  const std::string_view before = field.substr(0, end);
  uint32_t thousands = 0;
  return end != std::string_view::npos && absl::SimpleAtoi(Absl(before.substr(before.rfind('_') + 1)), &thousands)
             ? thousands
             : 0;
}

// Rewrites prices by ranges of input as the fields that other models have.
Json WithRanges(const Json& entry) {
  Json out = entry;
  for (const Json& row : MemberOf(entry, "tiered_pricing")) {
    const Json& range = MemberOf(row, "range");
    if (range.is_array() && !range.empty() && range[0].is_number()) {
      const auto from = static_cast<int64_t>(std::clamp(range[0].get<double>(), 0.0, 1e9));
      for (const auto& member : row.items()) {
        out[member.key() + LongInputSuffix(from / 1000)] = member.value();
      }
    }
  }
  return out;
}

Json TokenRatesOf(const Json& entry, const std::string& suffix) {
  Json out = Json::object();
  for (const TokenRate& rate : kTokenRates) {
    for (const char* const theirs : {rate.theirs, rate.or_theirs}) {
      if (const Json& value = MemberOf(entry, theirs + suffix); value.is_number() && value >= 0) {
        out.emplace(rate.ours, Usd(AmountIn(entry, theirs + suffix) * 1e6));
      }
    }
  }
  return out;
}

Json UnitRatesOf(std::string_view model, const Json& entry) {
  Json out = Json::object();
  const auto add = [&out](const char* name, double amount) {
    if (amount > 0) {
      out[name] = Usd(amount);
    }
  };
  add("per_request", AmountIn(entry, "input_cost_per_request"));
  // These models search for every request, and their responses do not report it.
  add(MatchesAny("*-search-preview* *-search-api*", model) ? "per_request" : "per_web_search",
      AmountIn(MemberOf(entry, "search_context_cost_per_query"), "search_context_size_medium"));
  for (const UnitRate& rate : kUnitRates) {
    if (rate.mode == TextIn(entry, "mode")) {
      add(rate.ours, AmountIn(entry, rate.theirs) * rate.factor);
    }
  }
  return out;
}

// A tier has only the rates that differ from the base.
void AddPriceTier(const std::string& name, int64_t thousands, const Json& rates, const Json& base, Json& price) {
  Json tier = Json::object();
  if (!name.empty()) {
    tier["service_tier"] = name;
  }
  if (thousands > 0) {
    tier["above_input_tokens"] = thousands * 1000;
  }
  const size_t conditions = tier.size();
  for (const auto& rate : rates.items()) {
    // For a model without a cache, the list fills the batch rate of cached input with a 0 that is no price.
    const bool is_filler = rate.key() == "cached_input_per_mtok" && rate.value() == 0 && !base.contains(rate.key());
    if (!is_filler && rate.value() != MemberOf(base, rate.key())) {
      tier[rate.key()] = rate.value();
    }
  }
  if (tier.size() > conditions) {
    price["tiers"].push_back(std::move(tier));
  }
}

Json MultipliedRates(Json rates, double factor) {
  for (Json& rate : rates) {
    rate = Usd(rate.get<double>() * factor);
  }
  return rates;
}

void AddPriceTiers(const Json& entry, const Json& base, Json& price) {
  std::set<uint32_t> lengths = {0};
  for (const auto& member : entry.items()) {
    lengths.insert(LongInputOf(member.key()));
  }
  for (const auto& [suffix, name] : kServiceTiers) {
    for (const uint32_t thousands : lengths) {
      AddPriceTier(name, thousands, TokenRatesOf(entry, LongInputSuffix(thousands) + suffix), base, price);
    }
  }

  const bool halves_batches =
      MatchesAny(kHalfPriceBatches, TextIn(entry, "litellm_provider")) && TokenRatesOf(entry, "_batches").empty();
  const double fast = AmountIn(MemberOf(entry, "provider_specific_entry"), "fast");  // Anthropic multiplies all rates
  for (const auto& [name, factor] : {std::pair{"batch", halves_batches ? 0.5 : 0}, {"fast", fast}}) {
    for (const uint32_t thousands : lengths) {
      Json rates = base;
      rates.update(TokenRatesOf(entry, LongInputSuffix(thousands)));
      if (factor > 0 && (thousands == 0 || rates != base)) {
        AddPriceTier(name, thousands, MultipliedRates(rates, factor), base, price);
      }
    }
  }
}

bool HasAnyCost(const Json& entry) {
  const auto members = entry.items();
  return std::any_of(members.begin(), members.end(), [&entry](const auto& member) {
    return MatchesAny("*cost*", member.key()) && AmountIn(entry, member.key()) > 0;
  });
}

// A PricingSpec without selector and time. Null: the entry has no price that Aurora can apply.
Json PriceOf(std::string_view model, const Json& entry) {
  Json fields = WithRanges(entry);
  if (TextIn(entry, "litellm_provider") == "fireworks_ai" && AmountIn(fields, "input_cost_per_token") > 0) {
    fields.emplace("cache_read_input_token_cost", AmountIn(fields, "input_cost_per_token") / 2);
  }
  const Json base = TokenRatesOf(fields, "");
  const Json units = UnitRatesOf(model, fields);
  if (base.empty() && units.size() == units.count("per_web_search")) {
    return nullptr;
  }
  Json price = Json::object();
  for (const TokenRate& rate : kTokenRates) {
    const Json& value = MemberOf(base, rate.ours);
    if (!value.is_null() && value != (*rate.defaults_to == 0 ? Json(0) : MemberOf(base, rate.defaults_to))) {
      price[rate.ours] = value;
    }
  }
  price.update(units);
  AddPriceTiers(fields, base, price);
  // Lyria's tokens are free, for example, but each song has a price.
  if (price.empty() && HasAnyCost(fields)) {
    return nullptr;
  }

  for (const auto& [field, list] :
       {std::pair{"surcharges", SurchargesOf(fields)}, {"off_peak", OffPeakOf(fields).value_or(Json())}}) {
    if (!list.empty()) {
      price[field] = list;
    }
  }
  return price;
}

// "": there is none.
std::string DecisionOn(std::string_view field, std::string_view mode) {
  const auto is_token_rate = [&](const TokenRate& rate) { return field == rate.theirs || field == rate.or_theirs; };
  const auto is_unit_rate = [&](const UnitRate& rate) { return field == rate.theirs && mode == rate.mode; };
  if (MatchesAny(kOtherApplied, field) || std::ranges::any_of(kTokenRates, is_token_rate) ||
      std::ranges::any_of(kUnitRates, is_unit_rate)) {
    return "applied";
  }
  if (std::ranges::count(kUnitRates, field, &UnitRate::theirs) > 0) {
    return "ignored for other kinds of models: they are billed by tokens";
  }
  for (const auto& [patterns, why] : kIgnoredPrices) {
    if (MatchesAny(patterns, field)) {
      return "ignored: " + std::string(why);
    }
  }
  return "";
}

void AccountForPriceField(std::string field, std::string_view mode, PriceList& list) {
  const auto remove = [&field](std::string_view end) {
    field.resize(field.size() - (field.ends_with(end) ? end.size() : 0));
  };
  for (const auto& [suffix, name] : kServiceTiers) {
    remove(suffix);
  }
  remove(LongInputSuffix(LongInputOf(field)));
  const std::string decision = DecisionOn(field, mode);
  decision.empty() ? list.unknown_fields.insert(field) : list.decisions.insert(field + ": " + decision);
}

void AccountForMembers(const Json& fields, std::string_view mode, PriceList& list) {
  constexpr std::string_view kAboutMoney =
      "*cost* *pric* *multiplier* *billing* *free* *discount* *uplift* *charge* *_fee* fee_* *usd* *credit* *margin*";
  for (const auto& member : fields.items()) {
    if (MatchesAny(kAboutMoney, member.key())) {
      AccountForPriceField(member.key(), mode, list);
    }
  }
  for (const auto& member : MemberOf(fields, "provider_specific_entry").items()) {
    if (member.value().is_number()) {
      AccountForPriceField("provider_specific_entry." + member.key(), mode, list);
    }
  }
}

}  // namespace

const Json& MemberOf(const Json& object, std::string_view name) {
  static const Json kNone;
  const auto found = object.find(std::string(name));
  return found == object.end() ? kNone : *found;
}

std::string TextIn(const Json& object, std::string_view name) {
  const Json& value = MemberOf(object, name);
  return value.is_string() ? value.get<std::string>() : "";
}

Json PricesOf(std::string_view model, const Json& entry) {
  constexpr size_t kPricesMax = 16;
  std::map<int64_t, Json> schedule = {{0, Json::object()}};
  for (const Json& step : MemberOf(entry, "scheduled_pricing")) {
    const absl::StatusOr<protojson::Time> from = protojson::ParseTime(TextIn(step, "effective_at"));
    if (from.ok() && from->seconds > 0 && schedule.size() < kPricesMax) {
      schedule[from->seconds] = step;
    }
  }

  // A step names only the rates that change.
  Json prices = Json::array();
  Json fields = entry;
  for (const auto& [from_s, step] : schedule) {
    fields.update(step);
    if (const Json rates = PriceOf(model, fields); !rates.is_null()) {
      prices.push_back(from_s == 0 ? Json::object()
                                   : Json::object({{"effective_from", protojson::FormatTime(from_s, 0)}}));
      prices.back().update(rates);
    }
  }
  return prices;
}

void AccountForPriceFields(const Json& entry, PriceList& list) {
  const std::string mode = TextIn(entry, "mode");
  AccountForMembers(WithRanges(entry), mode, list);
  for (const Json& step : MemberOf(entry, "scheduled_pricing")) {
    AccountForMembers(step, mode, list);
    if (!protojson::ParseTime(TextIn(step, "effective_at")).ok()) {
      list.unknown_fields.insert("scheduled_pricing without a time in effective_at");
    }
  }
  if (!OffPeakOf(entry).has_value()) {
    list.unknown_fields.insert("off_peak_pricing that is not one factor for whole hours in UTC");
  }
}

}  // namespace aurora::litellm
