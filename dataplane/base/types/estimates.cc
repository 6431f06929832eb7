#include "dataplane/base/types/estimates.h"

#include <algorithm>
#include <array>

#include "dataplane/base/types/effective_price.h"

namespace aurora::model {
namespace {

constexpr int64_t kCent = 10'000'000;  // nano-USD

struct OperationEstimate {
  std::string_view name;  // It also covers the operations whose names begin with it.
  int64_t nano_usd = 0;
};

// The first row that matches counts. The amounts are about the vendors' list prices for one typical call.
constexpr auto kOperationEstimates = std::to_array<OperationEstimate>({
    {"api:responses.file_search", kCent / 4},
    {"api:vector_stores.search", kCent / 4},
    {"api:responses.code_interpreter", 3 * kCent},
    {"api:containers", 3 * kCent},
    {"api:responses.image_generation", 4 * kCent},
    {"api:images", 4 * kCent},

    // An agent, an evaluation or a call runs a model many times.
    {"api:agents.sessions", 25 * kCent},
    {"api:agents.automations", 25 * kCent},
    {"api:sessions", 25 * kCent},
    {"api:deployments", 25 * kCent},
    {"api:dreams", 25 * kCent},
    {"api:triggers", 25 * kCent},
    {"api:threads.runs", 25 * kCent},
    {"api:evals.runs", 25 * kCent},
    {"api:realtime", 25 * kCent},
    {"api:live", 25 * kCent},
    {"api:chatkit", 25 * kCent},

    {"api:videos", 50 * kCent},
    {"api:async-invoke", 50 * kCent},

    // These jobs read their input from a place that this gateway does not see, or could not be recorded.
    {"api:batch", 500 * kCent},
    {"api:messages.batches", 500 * kCent},
    {"api:embed-jobs", 500 * kCent},
    {"api:fine_tuning.jobs.resume", kCent},  // The job is charged for all of its training.
    {kTuningOperation, 500 * kCent},
    {"api:tuningJobs.validate", kCent},
    {"api:tuningJobs", 500 * kCent},
    {"api:tunedModels", 500 * kCent},
});
constexpr int64_t kEstimateOfOtherOperations = kCent;

int64_t EstimateOfOperation(std::string_view name) {
  const auto covers = [name](const OperationEstimate& row) { return name.starts_with(row.name); };
  const auto* const found = std::ranges::find_if(kOperationEstimates, covers);
  return found == kOperationEstimates.end() ? kEstimateOfOtherOperations : found->nano_usd;
}

bool HasTokens(const Bill& bill) {
  return bill.tokens->input + bill.tokens->output > 0;
}

// Returns the estimate for the units that `price` has no rate for. `price` is null if the model has none.
int64_t EstimateOfUnits(const Price* price, const Bill& bill) {
  const UnitRates rates = price == nullptr ? UnitRates() : price->units;
  const auto lacking = [](int64_t rate, int64_t count) { return rate == UnitRates::kNone ? count : 0; };
  const UnitCounts& units = bill.tokens->units;
  const bool is_reranking = bill.endpoint == Endpoint::kRerank || bill.model.contains("rerank");
  const int64_t searches = lacking(rates.web_search, units.web_searches) * (is_reranking ? kCent / 5 : kCent);
  if (HasTokens(bill)) {
    return searches;  // Images and audio are billed in tokens or in units, never in both.
  }
  if (price != nullptr && price->per_request > 0) {
    return 0;
  }

  constexpr int64_t kSpeechCharacter = 15'000;
  const bool is_ocr = bill.endpoint == Endpoint::kOcr || bill.model.contains("ocr");
  const bool is_video = bill.operation.starts_with("api:videos") || bill.operation.ends_with("predictLongRunning");
  return searches + lacking(rates.speech_character, units.speech_characters) * kSpeechCharacter +
         lacking(rates.image, units.images) * (is_ocr ? 2 * kCent / 5 : 4 * kCent) +
         lacking(rates.audio_second, units.audio_seconds) * (is_video ? 10 * kCent : kCent / 100);
}

Charge AsEstimate(Charge charge, int64_t more_nano_usd) {
  charge.nano_usd = std::min(charge.nano_usd, kCostMax - more_nano_usd) + more_nano_usd;
  charge.source = CostSource::kEstimate;
  charge.partly = true;
  return charge;
}

// No price list has the rates of training. OpenAI's are 10 to 20 times those of the base model's input.
Charge EstimateOfTraining(const Price& base, int64_t trained_tokens) {
  constexpr int64_t kTimesTheInput = 12;
  const absl::int128 nano_usd = absl::int128(trained_tokens) * base.rates.input * kTimesTheInput / 1000;
  return AsEstimate({}, static_cast<int64_t>(std::min<absl::int128>(nano_usd, kCostMax)));
}

}  // namespace

bool GetsEstimates(const Provider& provider) {
  return !provider.self_hosted() && provider.hosting != Hosting::kUndecided && !provider.client_credential;
}

bool IsZero(const Price& price) {
  return price.per_request == 0 && NeedsNoUsage(price) && price.units.web_search <= 0;
}

const Price* MedianPrice(const Catalog& catalog, std::string_view provider, std::string_view model, Endpoint endpoint,
                         int64_t unix_s) {
  const Provider* const named = ProviderNamed(catalog, provider);
  if (named == nullptr || !GetsEstimates(*named) || catalog.facts == nullptr) {
    return nullptr;
  }
  const MedianPrices& medians = catalog.facts->MediansOf(*named);
  const bool only_reads = endpoint == Endpoint::kEmbeddings || endpoint == Endpoint::kRerank || model.contains("embed");
  Terms terms = FindTerms(catalog.prices, provider, model, unix_s);
  terms.stored = nullptr;  // Only the multiplier applies.
  return EffectivePrice(catalog, terms, only_reads ? &medians.embedding : &medians.generation, {provider, unix_s});
}

[[gnu::cold]] Charge WithEstimates(const Catalog& catalog, const Facts* facts, const Bill& bill, Charge charge) {
  // The tokens of a tuning job and the seconds of a transcript without usage only measure their operation.
  const Price* const own = PriceOfOperation(catalog, bill.provider, bill.operation, bill.began_s);
  const bool trains = bill.operation == kTuningOperation && HasTokens(bill);
  if (own != nullptr && (trains || (bill.operation.starts_with("api:audio.") && !HasTokens(bill)))) {
    return {.source = CostSource::kStored, .nano_usd = ChargeAt(*own, *bill.tokens).nano_usd};
  }

  const Provider* const provider = ProviderNamed(catalog, bill.provider);
  if (provider != nullptr && provider->self_hosted() && charge.source == CostSource::kNone) {
    return {.source = CostSource::kSelfHosted, .nano_usd = charge.nano_usd};
  }
  const Price* const median = MedianPrice(catalog, bill.provider, bill.model, bill.endpoint, bill.began_s);
  if (median == nullptr || charge.source == CostSource::kProvider) {
    return charge;
  }

  const Price* const price = PriceOf(catalog, facts, bill.provider, bill.model, bill.began_s);
  const bool lacks_operation =
      !bill.operation.empty() && own == nullptr && !CoversOperations(catalog, bill.provider, bill.model, bill.began_s);
  if (trains && lacks_operation) {
    return EstimateOfTraining(price == nullptr ? *median : *price, bill.tokens->input);
  }

  const bool lacks_tokens = HasTokens(bill) && price == nullptr && charge.source == CostSource::kNone;
  if (lacks_tokens) {
    charge = AsEstimate(charge, CostOf(*median, *bill.tokens));
  }
  const Terms terms = FindTerms(catalog.prices, bill.provider, bill.model, bill.began_s);
  // A stored price stands for the whole request, also if it omits a unit.
  const bool lacks_units = charge.source != CostSource::kStored && (charge.partly || price == nullptr);
  if (const int64_t units = lacks_units ? EstimateOfUnits(price, bill) : 0; units > 0) {
    charge = AsEstimate(charge, Multiplied(units, terms));
  }
  if (lacks_operation) {
    const bool has_length = bill.tokens->units.audio_seconds > 0 && !HasTokens(bill);
    charge = AsEstimate(charge, has_length ? 0 : Multiplied(EstimateOfOperation(bill.operation), terms));
  }
  return charge;
}

}  // namespace aurora::model
