#include "dataplane/base/types/charge.h"

#include <string>

#include "dataplane/base/types/covering_limits.h"
#include "dataplane/base/types/effective_price.h"
#include "dataplane/base/types/estimates.h"
#include "dataplane/base/types/reported_cost.h"

namespace aurora::model {
namespace {

// A tier that costs more than the standard one, and whose price is unknown.
bool LacksTier(const Price& price, ServiceTier tier) {
  const bool premium = tier != ServiceTier::kStandard && tier != ServiceTier::kFlex && tier != ServiceTier::kBatch;
  return premium && !HasTier(price, PricedTier(price, tier));
}

void AddUnits(int64_t count, int64_t rate, Charge& charge) {
  if (count > 0 && rate == UnitRates::kNone) {
    charge.partly = true;
  } else if (count > 0) {
    const absl::int128 sum = charge.nano_usd + (absl::int128(count) * rate + 500) / 1000;
    charge.nano_usd = static_cast<int64_t>(std::min<absl::int128>(sum, kCostMax));
  }
}

// Both costs use the same rates, because those depend only on the tier and on the whole input.
int64_t PromptCacheSavings(const Price& price, const TokenCounts& tokens) {
  if ((tokens.cached_input | tokens.cache_creation_input) == 0) {
    return 0;
  }
  TokenCounts uncached = tokens;
  uncached.cached_input = uncached.cache_creation_input = 0;
  const int64_t cached_audio = std::max<int64_t>(std::min(tokens.cached_audio_input, tokens.cached_input), 0);
  uncached.audio_input = std::min(tokens.audio_input, INT64_MAX - cached_audio) + cached_audio;
  return CostOf(price, uncached) - CostOf(price, tokens);
}

Charge ChargeFrom(CostSource source, const Price& price, const TokenCounts& tokens) {
  Charge charge = ChargeAt(price, tokens);
  const bool nothing_is_priced = charge.partly && charge.nano_usd == 0 && tokens.input + tokens.output == 0;
  charge.source = nothing_is_priced ? CostSource::kNone : source;
  return charge;
}

bool IsPaidByClient(const Catalog& catalog, std::string_view name) {
  const Provider* const provider = ProviderNamed(catalog, name);
  return provider != nullptr && provider->client_credential;
}

// Other gateways write a cost of 0 for a model whose price they do not know.
[[gnu::cold]] bool ReportsFreeRequests(const Catalog& catalog, std::string_view name) {
  const Provider* const provider = ProviderNamed(catalog, name);
  return provider != nullptr && (provider->type == ProviderType::kOpenRouter || provider->host == "openrouter.ai" ||
                                 provider->host.ends_with(".openrouter.ai"));
}

[[gnu::cold]] Charge EstimateAgent(const Catalog& catalog, const Bill& bill) {
  const Facts* const facts = FactsOf(catalog, bill.provider, kModelOfAgents);
  const Price* const price =
      EffectivePrice(catalog, FindTerms(catalog.prices, bill.provider, bill.model, bill.began_s),
                     facts == nullptr ? nullptr : InForce(facts->prices, bill.began_s), {bill.provider, bill.began_s});
  return price == nullptr ? Charge() : ChargeFrom(CostSource::kEstimate, *price, *bill.tokens);
}

Charge ChargeOfUsage(const Catalog& catalog, const Facts* facts, const Bill& bill) {
  const Terms terms = FindTerms(catalog.prices, bill.provider, bill.model, bill.began_s);
  const Price* const price =
      EffectivePrice(catalog, terms, facts == nullptr ? nullptr : InForce(facts->prices, bill.began_s),
                     {bill.provider, bill.began_s, bill.tokens->us_only});
  if (terms.stored != nullptr) {
    return ChargeFrom(CostSource::kStored, *price, *bill.tokens);
  }
  if (bill.tokens->charged_nano_usd > 0) {
    // The provider's figure does not include the cost without caching, so the savings come from the catalog.
    return {.source = CostSource::kProvider,
            .nano_usd = Multiplied(bill.tokens->charged_nano_usd, terms),
            .prompt_cache_savings_nano_usd = price == nullptr ? 0 : PromptCacheSavings(*price, *bill.tokens)};
  }
  if (bill.tokens->charged_nano_usd == kReportedAsFree && ReportsFreeRequests(catalog, bill.provider)) {
    return {.source = CostSource::kProvider};
  }
  if (price == nullptr || facts == nullptr) {
    return bill.may_be_agent ? EstimateAgent(catalog, bill) : Charge();
  }
  const CostSource source = facts->estimated_from.empty() ? CostSource::kCatalog : CostSource::kEstimate;
  return ChargeFrom(source, *price, *bill.tokens);
}

// Adds to the charge for the usage what the vendor bills beside it, or marks that part as unknown.
[[gnu::cold]] Charge AddOperation(const Catalog& catalog, const Bill& bill, Charge charge) {
  if (const Price* own = PriceOfOperation(catalog, bill.provider, bill.operation, bill.began_s); own != nullptr) {
    // Tokens are left to the price of their model, so that the lack of one still shows.
    if (bill.model.empty() || (charge.nano_usd == 0 && bill.tokens->input + bill.tokens->output == 0)) {
      return ChargeFrom(CostSource::kStored, *own, *bill.tokens);
    }
    charge.nano_usd = std::min(charge.nano_usd, kCostMax - own->per_request) + own->per_request;
    return charge;
  }

  if (charge.source == CostSource::kProvider || CoversOperations(catalog, bill.provider, bill.model, bill.began_s)) {
    return charge;
  }
  charge.partly = true;
  charge.source = charge.nano_usd == 0 ? CostSource::kNone : charge.source;
  return charge;
}

}  // namespace

Charge ChargeAt(const Price& price, const TokenCounts& tokens) {
  Charge charge{.nano_usd = CostOf(price, tokens),
                .partly = LacksTier(price, tokens.tier),
                .prompt_cache_savings_nano_usd = PromptCacheSavings(price, tokens)};
  const UnitRates& rates = price.units;
  const UnitCounts& units = tokens.units;
  const bool by_tokens = tokens.input + tokens.output > 0 && (price.rates.input > 0 || price.rates.output > 0);
  if (by_tokens && units.web_searches == 0) [[likely]] {
    return charge;
  }
  if (tokens.input + tokens.output == 0 && price.per_request > 0 && rates.web_search == UnitRates::kNone) {
    // A reranking has no tokens, and the price of a request is that of each of its searches.
    AddUnits(units.web_searches - 1, price.per_request * 1000, charge);
  } else {
    AddUnits(units.web_searches, rates.web_search, charge);
  }
  // Images and audio are billed in tokens or in units, never in both.
  const bool by_units = std::max({rates.speech_character, rates.audio_second, rates.image}) > 0;
  if (by_tokens || (price.per_request > 0 && !by_units)) {
    return charge;
  }
  if (!by_units && price.rates.input == 0 && price.rates.output == 0) {
    return charge;  // the model is free
  }
  AddUnits(units.speech_characters, rates.speech_character, charge);
  AddUnits(units.audio_seconds, rates.audio_second, charge);
  AddUnits(units.images, rates.image, charge);
  charge.partly = charge.partly || (by_units && !units.any());  // the response did not report them
  return charge;
}

Charge ChargeOf(const Catalog& catalog, const Facts* facts, const Bill& bill) {
  // A price for all models does not apply to what this node serves itself, such as the list of models.
  const bool no_work = bill.failed || bill.provider.empty();
  const bool used = bill.tokens->input != 0 || bill.tokens->output != 0 || bill.tokens->units.any();
  if (no_work && !used && bill.operation.empty()) {
    return {};
  }
  if (catalog.has_client_credentials && IsPaidByClient(catalog, bill.provider)) [[unlikely]] {
    return {CostSource::kClient};
  }
  const Charge charge = ChargeOfUsage(catalog, facts, bill);
  if (charge.source != CostSource::kNone && !charge.partly && bill.operation.empty()) [[likely]] {
    return charge;
  }
  return WithEstimates(catalog, facts, bill, bill.operation.empty() ? charge : AddOperation(catalog, bill, charge));
}

bool NeedsNoUsage(const Price& price) {
  const UnitRates& units = price.units;
  const bool by_units = std::max({units.speech_character, units.audio_second, units.image}) > 0;
  const bool by_tokens = price.rates.input > 0 || price.rates.output > 0;
  return price.per_request > 0 || (!by_units && !by_tokens);
}

const Price* PriceOfOperation(const Catalog& catalog, std::string_view provider, std::string_view operation,
                              int64_t unix_s) {
  if (operation.empty()) {
    return nullptr;
  }
  const std::string qualified = std::string(provider).append("/").append(operation);
  for (const std::string_view selector : {std::string_view(qualified), operation}) {
    const auto found = catalog.prices.find(selector);
    const Price* const price = found == catalog.prices.end() ? nullptr : InForce(found->second, unix_s);
    if (price != nullptr && price->multiplier == 0) {
      return price;
    }
  }
  return nullptr;
}

// The catalog's price does not count here, because it says nothing about operations that Aurora cannot measure.
bool CoversOperations(const Catalog& catalog, std::string_view provider, std::string_view model, int64_t unix_s) {
  const Provider* const named = ProviderNamed(catalog, provider);
  if (named != nullptr && (named->self_hosted() || named->client_credential)) {
    return true;
  }
  const Price* const stored = FindPrice(catalog.prices, provider, model, unix_s);
  return stored != nullptr && NeedsNoUsage(*stored);
}

const Price* PriceOf(const Catalog& catalog, const Facts* facts, std::string_view provider, std::string_view model,
                     int64_t unix_s) {
  if (catalog.has_client_credentials && IsPaidByClient(catalog, provider)) [[unlikely]] {
    static const Price* const kFree = new Price();
    return kFree;
  }
  return EffectivePrice(catalog, FindTerms(catalog.prices, provider, model, unix_s),
                        facts == nullptr ? nullptr : InForce(facts->prices, unix_s), {provider, unix_s});
}

int64_t TypicalCost(const Price* price, const Provider& provider) {
  if (price == nullptr) {
    return provider.self_hosted() ? 0 : kCostMax;
  }
  return TypicalCost(*price);
}

int64_t TypicalCost(const Price& price) {
  constexpr int64_t kInput = 3000;
  constexpr int64_t kOutput = 1000;
  return CostOf(price, {.input = kInput, .output = kOutput});
}

const Provider* ProviderNamed(const Catalog& catalog, std::string_view name) {
  const auto found = catalog.provider_by_name.find(name);
  return found == catalog.provider_by_name.end() ? nullptr : &catalog.providers[found->second];
}

const CountedLimit* FindBudget(const Snapshot& snapshot, std::string_view key_id, std::string_view user_path,
                               bool rejecting) {
  if (snapshot.shared_limits == nullptr) {
    return nullptr;
  }
  const SharedLimits& shared = *snapshot.shared_limits;
  const CountedLimit* budget = nullptr;
  const auto consider = [&](const CountedLimit& limit, std::string_view /*child*/) {
    if (budget == nullptr && limit.unit == LimitUnit::kMicroUsd && (limit.reject_unpriced || !rejecting)) {
      budget = &limit;
    }
  };
  if (const auto own = shared.by_key.find(key_id); own != shared.by_key.end()) {
    for (const CountedLimit& limit : own->second) {
      consider(limit, "");
    }
  }
  ForEachCovering(shared, user_path, true, consider);
  return budget;
}

bool IsUnpriced(const Catalog& catalog, const Provider& provider, std::string_view model, int64_t unix_s) {
  return !provider.self_hosted() &&
         PriceOf(catalog, FactsOf(catalog, provider.name, model), provider.name, model, unix_s) == nullptr;
}

bool IsEstimated(const Catalog& catalog, std::string_view provider, std::string_view model, int64_t unix_s) {
  const Facts* const facts = FactsOf(catalog, provider, model);
  return facts != nullptr && !facts->estimated_from.empty() &&
         PriceOf(catalog, /*facts=*/nullptr, provider, model, unix_s) == nullptr;
}

const Facts* FactsOf(const Catalog& catalog, std::string_view provider, std::string_view name) {
  const auto found = catalog.model_by_qualified_name.find(std::string(provider).append("/").append(name));
  if (found != catalog.model_by_qualified_name.end()) {
    return catalog.models[found->second].facts.get();
  }
  const auto owner = catalog.provider_by_name.find(provider);
  return catalog.facts == nullptr || owner == catalog.provider_by_name.end()
             ? nullptr
             : catalog.facts->Find(catalog.providers[owner->second], name).get();  // the index keeps it
}

}  // namespace aurora::model
