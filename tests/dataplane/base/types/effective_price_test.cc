#include "dataplane/base/types/effective_price.h"

#include "dataplane/base/types/charge.h"
#include "tests/support/test.h"

namespace aurora::model {
namespace {

constexpr RateSet kInputAndOutput = 0b11;
constexpr int64_t kMonday = 1'799'020'800;  // 2027-01-04T00:00:00Z

Rates RatesLike(int64_t input) {
  return {.input = input,
          .output = 5 * input,
          .cached_input = input / 10,
          .cache_write = input * 5 / 4,
          .cache_write_1h = 2 * input};
}

Facts ListedFacts() {
  Facts facts;
  Price& price = facts.prices.emplace_back();
  price.rates = RatesLike(1000);
  price.others = {{ServiceTier::kBatch, 0, RatesLike(400)}, {ServiceTier::kStandard, 200'000, RatesLike(2000)}};
  price.units.web_search = 10'000'000;
  price.surcharges = {{PriceRegion::kUs, 1.1}, {PriceRegion::kEu, 1.2}};
  return facts;
}

Price StoredPrice(int64_t input, int64_t output) {
  Price price;
  price.rates = {.input = input, .output = output, .cached_input = input, .cache_write = input};
  price.stated = kInputAndOutput;
  price.keeps_ratios = true;
  return price;
}

Price Multiplier(double multiplier, int64_t from_s = 0) {
  Price price;
  price.effective_from_s = from_s;
  price.multiplier = multiplier;
  return price;
}

struct PricedModel {
  int64_t Cost(const TokenCounts& tokens, int64_t unix_s = 0) const {
    return ChargeOf(catalog, &facts, {.provider = "p", .model = "m", .began_s = unix_s, .tokens = &tokens}).nano_usd;
  }

  Facts facts = ListedFacts();
  Catalog catalog;
};

TEST_CASE("a multiplier and rates that are 20 % lower both discount every rate of the catalog") {
  const TokenCounts tokens =
      GENERATE(TokenCounts{.input = 1000, .output = 100}, TokenCounts{.input = 10'000, .cached_input = 9000},
               TokenCounts{.input = 1000, .cache_creation_input = 1000, .cache_creation_1h_input = 400},
               TokenCounts{.input = 300'000, .cached_input = 100'000}, TokenCounts{.input = 1000, .us_only = true},
               TokenCounts{.input = 2000, .output = 100, .cached_input = 1000, .tier = ServiceTier::kBatch},
               TokenCounts{.input = 1000, .units = {.web_searches = 2}});
  PricedModel model;
  model.catalog.prices["p/m"] = {GENERATE(Multiplier(0.8), StoredPrice(800, 4000))};
  CHECK(model.Cost(tokens) == PricedModel().Cost(tokens) * 8 / 10);
}

TEST_CASE("a multiplier applies from its date, to later list prices and to the provider's own figure") {
  PricedModel model;
  model.facts.prices.push_back({.effective_from_s = 200, .rates = RatesLike(3000), .others = {}});
  model.catalog.prices["p/"] = {Multiplier(0.5, 100)};
  CHECK(model.Cost({.input = 1000}, 99) == 1000);
  CHECK(model.Cost({.input = 1000}, 100) == 500);
  CHECK(model.Cost({.input = 1000}, 200) == 1500);
  CHECK(model.Cost({.input = 1000, .charged_nano_usd = 70}, 200) == 35);
}

TEST_CASE("only the most exact multiplier applies, and only to a less exact price") {
  PricedModel model;
  model.catalog.prices["p/"] = {Multiplier(0.5)};
  model.catalog.prices["p/m"] = {Multiplier(0.9), StoredPrice(70, 70)};
  model.catalog.prices["p/m"][1].effective_from_s = 100;
  CHECK(model.Cost({.input = 1000}, 0) == 900);
  CHECK(model.Cost({.input = 1000}, 100) == 70);
  model.catalog.prices["/"] = {StoredPrice(2000, 2000)};
  CHECK(model.Cost({.input = 1000}, 0) == 1800);
}

TEST_CASE("a price of an earlier version keeps its meaning, and a stated rate is never replaced") {
  PricedModel model;
  Price& older = model.catalog.prices["p/m"].emplace_back(StoredPrice(800, 4000));
  older.keeps_ratios = false;
  CHECK(model.Cost({.input = 300'000, .cached_input = 300'000, .us_only = true}) == 240'000);

  older.keeps_ratios = true;
  older.stated = 0b101;
  older.rates.cached_input = 30;
  CHECK(model.Cost({.input = 1000, .output = 1000, .cached_input = 1000}) == 30 + 4000);
  CHECK(model.Cost({.input = 1000, .cached_input = 1000, .tier = ServiceTier::kBatch}) == 12);
}

TEST_CASE("the surcharge of a provider's URL applies to the catalog's tokens, and not to a stored price") {
  PricedModel model;
  model.catalog.price_regions["p"] = PriceRegion::kEu;
  CHECK(model.Cost({.input = 1000, .units = {.web_searches = 1}}) == 1200 + 10'000);
  model.catalog.price_regions["p"] = PriceRegion::kFedramp;
  CHECK(model.Cost({.input = 1000}) == 1000);
  model.catalog.price_regions["p"] = PriceRegion::kEu;
  model.catalog.prices["p/m"] = {StoredPrice(800, 4000)};
  CHECK(model.Cost({.input = 1000}) == 800);
}

TEST_CASE("a URL shows a region only at OpenAI's regional hosts and at Vertex AI") {
  const auto region_of = [](ProviderType type, const char* host, const char* path) {
    Provider provider;
    provider.type = type;
    provider.host = host;
    provider.base_path = path;
    return PriceRegionOf(provider);
  };
  using enum PriceRegion;
  CHECK(region_of(ProviderType::kOpenAi, "api.openai.com", "/v1") == kGlobal);
  CHECK(region_of(ProviderType::kOpenAi, "eu.api.openai.com", "/v1") == kEu);
  CHECK(region_of(ProviderType::kOpenAi, "us.api.openai.com", "/v1") == kUs);
  CHECK(region_of(ProviderType::kOpenAi, "gov.api.openai.com", "/v1") == kFedramp);
  CHECK(region_of(ProviderType::kOpenAi, "eu.example.com", "/locations/eu") == kGlobal);
  CHECK(region_of(ProviderType::kVertex, "aiplatform.googleapis.com", "/v1/projects/p/locations/global") == kGlobal);
  CHECK(region_of(ProviderType::kVertex, "10.0.0.7", "/v1/projects/p/locations/us-east5") == kRegional);
  CHECK(region_of(ProviderType::kGemini, "aiplatform.eu.rep.googleapis.com", "/v1/publishers/google") == kRegional);
}

TEST_CASE("off-peak rates apply in their hours of their days") {
  PricedModel model;
  model.facts.prices[0].off_peak = {{.days = 0b1, .hours = 0b10, .multiplier = 0.5}};
  CHECK(model.Cost({.input = 1000}, kMonday + 3599) == 1000);
  CHECK(model.Cost({.input = 1000}, kMonday + 3600) == 500);
  CHECK(model.Cost({.input = 1000}, kMonday + 7200) == 1000);
  CHECK(model.Cost({.input = 1000}, kMonday + 86'400 + 3600) == 1000);
}

TEST_CASE("a price is derived once, and not at all if nothing changes it") {
  PricedModel model;
  CHECK(PriceOf(model.catalog, &model.facts, "p", "m", 0) == model.facts.prices.data());
  model.catalog.prices["/"] = {Multiplier(0.8)};
  CHECK(PriceOf(model.catalog, &model.facts, "p", "m", 0) == PriceOf(model.catalog, &model.facts, "q", "n", 9));
}

}  // namespace
}  // namespace aurora::model
