#include "dataplane/objects/billing/usage.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <string>

#include "dataplane/base/types/charge.h"
#include "dataplane/base/types/deployments.h"
#include "dataplane/base/types/estimates.h"
#include "dataplane/http/payload/unit_count.h"
#include "dataplane/http/payload/usage.h"

namespace aurora::objects {
namespace {

// Of one batch. The usage of further ones is added to the last.
constexpr size_t kModelsMax = 64;
constexpr size_t kEntriesMax = 100'000;

// traffic.db keeps this order. Remove no member, and let CountsOf append new ones behind us_only.
constexpr std::array kTokenCounts = {&model::TokenCounts::input,        &model::TokenCounts::output,
                                     &model::TokenCounts::cached_input, &model::TokenCounts::cache_creation_input,
                                     &model::TokenCounts::reasoning,    &model::TokenCounts::cache_creation_1h_input,
                                     &model::TokenCounts::audio_input,  &model::TokenCounts::audio_output,
                                     &model::TokenCounts::image_input,  &model::TokenCounts::charged_nano_usd,
                                     &model::TokenCounts::image_output, &model::TokenCounts::cached_audio_input};
constexpr size_t kUnitCounts = 4;

dialect::Json UsageIn(dialect::Json holder) {
  return holder["usage"] ? holder["usage"] : holder["usageMetadata"];
}

model::TokenCounts TokensOf(dialect::Json holder) {
  constexpr size_t kPadding = 64;  // the meter reads past the end
  std::string document = "{\"usage\":" + std::string(UsageIn(holder).raw());
  if (const dialect::Json tier = holder["service_tier"]) {
    document.append(",\"service_tier\":").append(tier.raw());
  }
  const size_t size = document.append("}").size();
  document.append(kPadding, ' ');
  model::TokenCounts tokens;
  llm::UsageMeter meter;
  meter.WatchTier();
  meter.ReadWhole(std::string_view(document).substr(0, size), tokens);
  tokens.charged_nano_usd = std::max<int64_t>(tokens.charged_nano_usd, 0);  // kReportedAsFree cannot be summed.
  return tokens;
}

llm::UnitCounter CountIn(dialect::Json holder, llm::UnitCounter::Of of) {
  llm::UnitCounter counter(of);
  counter.Read(holder.raw());
  return counter;
}

// Only Anthropic and Google's interactions report searches in their usage.
void AddSearches(const Pricing& pricing, const Object& object, std::string_view name, dialect::Json holder,
                 model::UnitCounts& units) {
  const auto index = pricing.catalog.provider_by_name.find(object.provider);
  if (index != pricing.catalog.provider_by_name.end()) {
    const model::Provider& provider = pricing.catalog.providers[index->second];
    CountIn(holder, llm::SearchUnitOf(provider, /*listed=*/nullptr, name)).AddTo(units);
  }
}

// A result of Google's batch of embeddings has only this count, which may be a string.
int64_t EmbeddedTokensOf(dialect::Json result) {
  const dialect::Json count = result["tokenCount"];
  const std::string_view digits = count.is_string() ? count.text() : count.raw();
  uint32_t tokens = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), tokens);
  return tokens;
}

// Results name the version that ran, such as "gpt-4o-2024-08-06" or "claude-sonnet-4-5-20250929".
std::string_view WithoutDate(std::string_view name) {
  for (const std::string_view shape : {"-0000-00-00", "-00000000"}) {
    const auto fits = [](char wanted, char c) { return wanted == '0' ? c >= '0' && c <= '9' : c == wanted; };
    if (name.size() > shape.size() && std::equal(shape.begin(), shape.end(), name.end() - shape.size(), fits)) {
      return name.substr(0, name.size() - shape.size());
    }
  }
  return name;
}

bool IsAtGoogle(const model::Catalog& catalog, std::string_view provider) {
  const auto found = catalog.provider_by_name.find(provider);
  if (found == catalog.provider_by_name.end()) {
    return false;
  }
  const model::Dialect dialect = catalog.providers[found->second].dialect;
  return dialect == model::Dialect::kGemini || dialect == model::Dialect::kVertex;
}

Usage Priced(const Pricing& pricing, const Object& object, std::string_view name, std::string_view response_model,
             const model::TokenCounts& tokens, int64_t requests) {
  const model::Catalog& catalog = pricing.catalog;
  const std::string_view provider = object.provider;
  const int64_t now_s = pricing.unix_s;
  const model::Facts* const named = model::FactsByResponse(catalog, provider, name, response_model);
  const model::Facts* const facts = named != nullptr ? named : model::FactsOf(catalog, provider, name);
  model::Charge charge = model::ChargeOf(catalog, facts,
                                         {.provider = provider,
                                          .model = name,
                                          .began_s = now_s,
                                          .tokens = &tokens,
                                          .may_be_agent = !object.job->batch && IsAtGoogle(catalog, provider)});

  const model::CostSource source = charge.source;
  const model::Price* const price = model::PriceOf(catalog, facts, provider, name, now_s);
  if (requests > 1 && price != nullptr && source != model::CostSource::kProvider) {
    // The rates for long inputs depend on the size of one request, not on that of the batch.
    model::TokenCounts average = tokens;
    average.input /= requests;
    const model::Price flat{0, price->per_request * requests, model::RatesFor(*price, average), {}, price->units};
    charge = model::ChargeAt(flat, tokens);
  }
  return {.model = std::string(name),
          .tokens = tokens,
          .cost_source = source,
          .nano_usd = charge.nano_usd,
          .prompt_cache_savings_nano_usd = charge.prompt_cache_savings_nano_usd,
          .credential_id = pricing.credential_id,
          .partly_priced = charge.partly,
          .response_model = std::string(named != nullptr ? response_model : "")};
}

template <class Count>
void AddCapped(Count part, Count& sum) {
  sum = static_cast<Count>(std::min<uint64_t>(uint64_t{sum} + part, std::numeric_limits<Count>::max()));
}

void Sum(const Usage& part, Usage& sum) {
  for (const auto count : kTokenCounts) {
    sum.tokens.*count = std::min(sum.tokens.*count, model::kCostMax - part.tokens.*count) + part.tokens.*count;
  }
  AddCapped(part.tokens.units.speech_characters, sum.tokens.units.speech_characters);
  AddCapped(part.tokens.units.audio_seconds, sum.tokens.units.audio_seconds);
  AddCapped(part.tokens.units.web_searches, sum.tokens.units.web_searches);
  AddCapped(part.tokens.units.images, sum.tokens.units.images);

  sum.partly_priced = sum.partly_priced || part.partly_priced;
  sum.nano_usd = std::min(sum.nano_usd, model::kCostMax - part.nano_usd) + part.nano_usd;
  const absl::int128 savings = absl::int128(sum.prompt_cache_savings_nano_usd) + part.prompt_cache_savings_nano_usd;
  sum.prompt_cache_savings_nano_usd =
      static_cast<int64_t>(std::clamp<absl::int128>(savings, -model::kCostMax, model::kCostMax));
}

// A request of a batch that was not served, and so costs nothing.
bool IsFailedResult(dialect::Json result) {
  if (const std::string_view type = result["result"]["type"].text(); !type.empty()) {
    return type != "succeeded";
  }
  const dialect::Json response = result["response"];
  if (response["status_code"].Int().value_or(200) >= 400) {
    return true;
  }
  return !response && (result["error"] || result["status"]);  // Google uses both names.
}

}  // namespace

bool AddUsage(const Pricing& pricing, const Object& object, dialect::Json holder, int64_t requests,
              std::vector<Usage>& all) {
  constexpr int64_t kRequestsMax = 1'000'000;
  const Job& job = *object.job;
  std::string_view name = job.model;
  for (const std::string_view member : {"model", "modelVersion", "agent"}) {
    name = name.empty() ? holder[member].text() : name;
  }
  model::TokenCounts tokens = UsageIn(holder).is_object() ? TokensOf(holder) : model::TokenCounts();
  tokens.input = tokens.input > 0 ? tokens.input : EmbeddedTokensOf(holder);
  if (name.empty() || tokens.input + tokens.output == 0) {
    return false;
  }
  tokens.input = std::max<int64_t>(tokens.input - job.paid_input_tokens, 0);
  tokens.output = std::max<int64_t>(tokens.output - PaidOutput(job), 0);
  tokens.cached_input = std::min(tokens.cached_input, tokens.input);
  tokens.reasoning = std::min(tokens.reasoning, tokens.output);
  tokens.tier = job.batch ? model::ServiceTier::kBatch : tokens.tier;
  AddSearches(pricing, object, name, holder, tokens.units);
  requests = std::min(requests, kRequestsMax);
  Usage usage = Priced(pricing, object, name, holder["model"].text(), tokens, requests);
  const bool lacks_price =
      usage.cost_source == model::CostSource::kNone || usage.cost_source == model::CostSource::kEstimate;
  if (lacks_price && WithoutDate(name) != name) {
    const Usage undated = Priced(pricing, object, WithoutDate(name), /*response_model=*/"", tokens, requests);
    const bool is_median = undated.cost_source == model::CostSource::kEstimate && undated.partly_priced;
    usage = undated.cost_source == model::CostSource::kNone || is_median ? usage : undated;
  }
  usage.partly_priced = usage.partly_priced || !CountIn(holder, llm::UnitCounter::Of::kPaidTools).PaidTool().empty();
  if (all.size() < kEntriesMax) {
    all.push_back(std::move(usage));
  } else {
    Sum(usage, all.back());
  }
  return true;
}

ResultUsage AddResult(const Pricing& pricing, const Object& batch, dialect::Json result, std::vector<Usage>& all) {
  const dialect::Json response = result["response"];  // Google's; OpenAI's has a body
  const dialect::Json holder = response["body"] ? response["body"] : response;
  if (AddUsage(pricing, batch, holder ? holder : result["result"]["message"], 1, all)) {
    return ResultUsage::kAdded;
  }
  return IsFailedResult(result) ? ResultUsage::kFailedRequest : ResultUsage::kUnreadable;
}

Usage UsageOfTraining(const Pricing& pricing, const Object& job, int64_t trained_tokens) {
  constexpr int64_t kTokensMax = 1'000'000'000'000;
  const std::string& name = job.job->model;
  const model::TokenCounts tokens{.input = std::min(trained_tokens, kTokensMax)};
  const model::Charge charge = model::ChargeOf(pricing.catalog, model::FactsOf(pricing.catalog, job.provider, name),
                                               {.provider = job.provider,
                                                .model = name,
                                                .began_s = pricing.unix_s,
                                                .tokens = &tokens,
                                                .operation = model::kTuningOperation});
  return {.model = name,
          .tokens = tokens,
          .cost_source = charge.source,
          .nano_usd = charge.nano_usd,
          .credential_id = pricing.credential_id,
          .partly_priced = charge.partly};
}

std::vector<Usage> UsageToCharge(const Bill& bill, uint64_t from) {
  std::vector<Usage> sums = SumByModel(bill.usage, from);
  const Job& job = *bill.object->job;
  if (job.estimate.nano_usd == 0 || from > 0 || sums.empty()) {
    return sums;
  }

  if (bill.gives_up) {
    Usage& usage = sums.front();
    usage.model = job.estimate.model;
    usage.tokens = {.input = job.estimate.input_tokens,
                    .output = job.estimate.output_tokens,
                    .tier = job.batch ? model::ServiceTier::kBatch : model::ServiceTier::kStandard};
    usage.cost_source = model::CostSource::kEstimate;
    usage.nano_usd = job.estimate.nano_usd;
  } else if (job.given_up) {
    const auto deduct = [](int64_t& amount, int64_t& paid) {
      const int64_t part = std::min(amount, paid);
      amount -= part;
      paid -= part;
    };
    JobEstimate paid = job.estimate;
    for (Usage& usage : sums) {
      deduct(usage.tokens.input, paid.input_tokens);
      deduct(usage.tokens.output, paid.output_tokens);
      deduct(usage.nano_usd, paid.nano_usd);
      usage.tokens.cached_input = std::min(usage.tokens.cached_input, usage.tokens.input);
      usage.tokens.reasoning = std::min(usage.tokens.reasoning, usage.tokens.output);
    }
  }
  return sums;
}

Usage UnreadUsage(const Object& object, std::string_view why, const char* credential_id) {
  return {.model = object.job->model, .tokens = {}, .credential_id = credential_id, .unread = std::string(why)};
}

std::vector<int64_t> CountsOf(const model::TokenCounts& tokens) {
  const model::UnitCounts& units = tokens.units;
  std::vector<int64_t> counts = {units.speech_characters, units.audio_seconds, units.web_searches, units.images};
  for (const auto count : kTokenCounts) {
    counts.push_back(tokens.*count);
  }
  counts.push_back(tokens.us_only ? 1 : 0);
  return counts;
}

model::TokenCounts TokensOfCounts(std::vector<int64_t> counts) {
  counts.resize(kUnitCounts + kTokenCounts.size() + 1);
  model::TokenCounts tokens;
  tokens.us_only = counts.back() != 0;
  tokens.units.speech_characters = static_cast<uint32_t>(counts[0]);
  tokens.units.audio_seconds = static_cast<uint32_t>(counts[1]);
  tokens.units.web_searches = static_cast<uint16_t>(counts[2]);
  tokens.units.images = static_cast<uint16_t>(counts[3]);
  for (size_t i = 0; i < kTokenCounts.size(); ++i) {
    tokens.*kTokenCounts[i] = counts[kUnitCounts + i];
  }
  return tokens;
}

std::vector<Usage> SumByModel(const std::vector<Usage>& all, uint64_t billed_results) {
  std::vector<Usage> sums;
  for (const Usage& usage : all) {
    if (usage.line != 0 && usage.line <= billed_results) {
      continue;
    }
    const auto same = std::ranges::find_if(sums, [&](const Usage& one) {
      return one.model == usage.model && one.unread == usage.unread && one.tokens.us_only == usage.tokens.us_only;
    });
    if (same == sums.end() && sums.size() < kModelsMax) {
      sums.push_back(usage);
    } else {
      Sum(usage, same == sums.end() ? sums.back() : *same);
    }
  }
  return sums;
}

std::optional<uint64_t> UnchargedFrom(const Bill& bill, const Registry& registry) {
  const ObjectPtr latest = registry.Find(bill.object->provider, bill.object->id);
  if (bill.gives_up || latest == nullptr || latest->job == nullptr || latest->job->billed) {
    return std::nullopt;
  }
  const uint64_t from = latest->job->billed_results;
  const bool left = latest->job->batch ? bill.results > from || from == 0 : bill.last;
  return left ? std::optional(from) : std::nullopt;
}

}  // namespace aurora::objects
