#include "dataplane/base/types/price.h"

#include "dataplane/base/types/charge.h"
#include "tests/support/test.h"

namespace aurora::model {
namespace {

Price From(int64_t at, int64_t input) {
  Price p;
  p.effective_from_s = at;
  p.rates.input = input;
  return p;
}

int64_t InputAt(const Prices& prices, std::string_view provider, std::string_view name, int64_t at) {
  const Price* p = FindPrice(prices, provider, name, at);
  return p == nullptr ? -1 : p->rates.input;
}

Charge ChargeOfVideo(const Catalog& catalog, const TokenCounts& tokens) {
  Facts facts;
  facts.prices = {From(0, 1000)};
  return ChargeOf(catalog, &facts, {.provider = "p", .model = "m", .tokens = &tokens, .operation = "api:videos"});
}

TEST_CASE("an operation whose usage is unknown is partly priced until a stored price covers it") {
  Catalog catalog;
  const std::string selector = GENERATE("p/m", "p/", "/");
  for (const bool stored : {false, true}) {
    CHECK(ChargeOfVideo(catalog, {}).source == CostSource::kNone);
    CHECK(ChargeOfVideo(catalog, {}).partly);
    CHECK(ChargeOfVideo(catalog, {.input = 5}).source == (stored ? CostSource::kStored : CostSource::kCatalog));
    CHECK(ChargeOfVideo(catalog, {.input = 5}).partly);
    catalog.prices[selector] = {From(0, 1000)};
  }

  catalog.prices[selector][0].per_request = 70;
  CHECK(ChargeOfVideo(catalog, {}).nano_usd == 70);
  CHECK_FALSE(ChargeOfVideo(catalog, {}).partly);

  catalog.prices[selector] = {From(0, 0)};
  CHECK(ChargeOfVideo(catalog, {}).source == CostSource::kStored);
}

TEST_CASE("the price of an operation is added to the cost of its tokens") {
  Catalog catalog;
  catalog.prices[GENERATE("p/api:videos", "api:videos")] = {{.per_request = 70, .rates = {}, .others = {}}};
  CHECK(ChargeOfVideo(catalog, {}).nano_usd == 70);
  CHECK(ChargeOfVideo(catalog, {.input = 5}).nano_usd == 75);
  CHECK_FALSE(ChargeOfVideo(catalog, {.input = 5}).partly);
}

TEST_CASE("prompt cache savings are the discount for reads less the surcharge for writes, at the request's rates") {
  Price price;
  price.per_request = 77;
  price.rates = {.input = 3000, .output = 15'000, .cached_input = 300, .cache_write = 3750, .cache_write_1h = 6000};
  price.rates.audio_input = 40'000;
  price.rates.cached_audio_input = 1000;
  price.others = {{.above_input = 200'000, .rates = {.input = 6000, .cached_input = 600}}};
  const auto saved = [&](const TokenCounts& tokens) { return ChargeAt(price, tokens).prompt_cache_savings_nano_usd; };
  CHECK(saved({.input = 1000, .output = 50}) == 0);
  CHECK(saved({.input = 1000, .output = 50, .cached_input = 900}) == 2430);
  CHECK(saved({.input = 1000, .cached_input = 900, .cache_creation_input = 100}) == 2430 - 75);
  CHECK(saved({.input = 1000, .cache_creation_input = 1000, .cache_creation_1h_input = 600}) == -300 - 1800);
  CHECK(saved({.input = 1000, .cached_input = 200, .audio_input = 50, .cached_audio_input = 100}) == 270 + 3900);
  CHECK(saved({.input = 300'000, .cached_input = 250'000}) == 1'350'000);
}

TEST_CASE("beside a provider's own figure of the cost, prompt cache savings come from the catalog") {
  Facts facts;
  facts.prices = {From(0, 3000)};
  const TokenCounts tokens{.input = 1000, .cached_input = 900, .charged_nano_usd = 5};
  const Bill bill{.provider = "p", .model = "m", .began_s = 1, .tokens = &tokens};
  const Charge charge = ChargeOf(Catalog(), &facts, bill);
  CHECK((charge.nano_usd == 5 && charge.prompt_cache_savings_nano_usd == 2700));
  CHECK(ChargeOf(Catalog(), nullptr, bill).prompt_cache_savings_nano_usd == 0);
}

TEST_CASE("the most exact selector with a version in force at the request's time is the price") {
  Prices prices;
  CHECK(InputAt(prices, "openai", "gpt", 100) == -1);
  prices["/"] = {From(0, 1)};
  prices["openai/"] = {From(0, 2)};
  prices["gpt"] = {From(10, 3)};
  prices["openai/gpt"] = {From(20, 4), From(30, 5)};
  CHECK(InputAt(prices, "other", "m", 5) == 1);
  CHECK(InputAt(prices, "openai", "m", 5) == 2);
  CHECK(InputAt(prices, "openai", "gpt", 5) == 2);
  CHECK(InputAt(prices, "openai", "gpt", 10) == 3);
  CHECK(InputAt(prices, "other", "gpt", 100) == 3);
  CHECK(InputAt(prices, "openai", "gpt", 29) == 4);
  CHECK(InputAt(prices, "openai", "gpt", 30) == 5);
  CHECK(InputAt(prices, std::string(200, 'x'), std::string(200, 'y'), 30) == -1);
}

constexpr int64_t kUsdPerMtok = 1'000'000;  // pico-USD per token

Price Claude() {  // USD per million: 3 in, 15 out, 0.3 read, 3.75 and 6 written
  Price p;
  p.rates = {.input = 3 * kUsdPerMtok,
             .output = 15 * kUsdPerMtok,
             .cached_input = 300'000,
             .cache_write = 3'750'000,
             .cache_write_1h = 6 * kUsdPerMtok,
             .reasoning = 15 * kUsdPerMtok,
             .audio_input = 3 * kUsdPerMtok,
             .audio_output = 15 * kUsdPerMtok};
  return p;
}

TEST_CASE("each kind of token is paid once, at its own price") {
  Price p = Claude();
  TokenCounts t;
  t.input = 1000;
  t.cached_input = 400;
  t.cache_creation_input = 100;
  t.cache_creation_1h_input = 60;
  t.output = 300;
  t.reasoning = 50;
  // 500 plain, 400 read, 40 written for 5 minutes, 60 for an hour, 300 output
  CHECK(CostOf(p, t) == 500 * 3000 + 400 * 300 + 40 * 3750 + 60 * 6000 + 300 * 15'000);
  p.per_request = 7;
  p.rates.reasoning = 20 * kUsdPerMtok;
  CHECK(CostOf(p, t) == 7 + 500 * 3000 + 400 * 300 + 40 * 3750 + 60 * 6000 + 250 * 15'000 + 50 * 20'000);
  p.rates.audio_input = 40 * kUsdPerMtok;
  p.rates.audio_output = 80 * kUsdPerMtok;
  TokenCounts speech;
  speech.input = 120;
  speech.audio_input = 100;
  speech.output = 60;
  speech.audio_output = 50;
  CHECK(CostOf(p, speech) == 7 + 20 * 3000 + 100 * 40'000 + 10 * 15'000 + 50 * 80'000);
}

TEST_CASE("counts that do not fit together never make a cost negative, and none overflows") {
  Price p = Claude();
  TokenCounts t;
  t.cached_input = 5000;
  t.cache_creation_1h_input = 9;  // of no cache writes
  CHECK(CostOf(p, t) == 5000 * 300);
  t.input = t.output = 999'999'999'999'999;
  p.rates.output = 1'000'000 * kUsdPerMtok;
  CHECK(CostOf(p, t) == kCostMax);
}

TEST_CASE("a cost is a whole number of nano-USD, rounded once for each request") {
  Price p;
  p.rates.input = 37'500;  // 0.0375 USD per million: 37.5 nano-USD a token
  TokenCounts t;
  t.input = 1;
  CHECK(CostOf(p, t) == 38);
  t.input = 3;
  CHECK(CostOf(p, t) == 113);
  t.input = 1'000'000;
  CHECK(CostOf(p, t) == 37'500'000);
}

TEST_CASE("the tier that served the request and the length of its input decide the rates") {
  Price p;
  p.rates.input = 100;
  const auto other = [&p](ServiceTier tier, int64_t above, int64_t input) {
    Rates rates;
    rates.input = input;
    p.others.push_back({tier, above, rates});
  };
  other(ServiceTier::kFlex, 0, 50);
  other(ServiceTier::kPriority, 0, 200);
  other(ServiceTier::kStandard, 200'000, 101);
  other(ServiceTier::kStandard, 500'000, 102);
  other(ServiceTier::kPriority, 200'000, 201);
  const auto rate = [&p](ServiceTier tier, int64_t input) {
    TokenCounts t;
    t.tier = tier;
    t.input = input;
    return RatesFor(p, t).input;
  };
  CHECK(rate(ServiceTier::kStandard, 200'000) == 100);
  CHECK(rate(ServiceTier::kStandard, 200'001) == 101);
  CHECK(rate(ServiceTier::kStandard, 900'000) == 102);
  CHECK(rate(ServiceTier::kPriority, 10) == 200);
  CHECK(rate(ServiceTier::kPriority, 900'000) == 201);
  CHECK(rate(ServiceTier::kFlex, 900'000) == 50);
  CHECK(rate(ServiceTier::kBatch, 10) == 100);  // the price knows no such tier
  CHECK(rate(ServiceTier::kBatch, 900'000) == 102);
}

}  // namespace
}  // namespace aurora::model
