#include "dataplane/base/types/estimates.h"

#include <memory>
#include <string_view>

#include "tests/support/test.h"

namespace aurora::model {
namespace {

constexpr int64_t kNanoPerCent = 10'000'000;

class OnlyMedians final : public FactsIndex {
 public:
  OnlyMedians() {
    medians_.generation.rates = {.input = 2'000'000, .output = 8'000'000};
    medians_.embedding.rates = {.input = 100'000};
  }
  std::shared_ptr<const Facts> Find(const Provider& /*provider*/, std::string_view /*name*/) const override {
    return nullptr;
  }
  const MedianPrices& MediansOf(const Provider& /*provider*/) const override { return medians_; }

 private:
  MedianPrices medians_;
};

Catalog CatalogWith(Hosting hosting) {
  Catalog catalog;
  catalog.providers.emplace_back().name = "p";
  catalog.providers[0].hosting = hosting;
  catalog.provider_by_name.emplace("p", 0);
  catalog.facts = std::make_shared<OnlyMedians>();
  return catalog;
}

Charge ChargeOfUnknown(const Catalog& catalog, const TokenCounts& tokens, std::string_view operation = "",
                       Endpoint endpoint = Endpoint::kOther) {
  return ChargeOf(catalog, nullptr,
                  {.provider = "p", .model = "m", .tokens = &tokens, .operation = operation, .endpoint = endpoint});
}

TEST_CASE("what a hosted model without a price uses is charged an estimate") {
  struct Row {
    TokenCounts tokens;
    std::string_view operation;
    Endpoint endpoint;
    int64_t nano_usd;
  };
  const Row row =
      GENERATE(Row{{.input = 1000, .output = 1000}, "", Endpoint::kOther, kNanoPerCent},
               Row{{.input = 100'000}, "", Endpoint::kEmbeddings, kNanoPerCent},
               Row{{.input = 5000, .units = {.web_searches = 2, .images = 9}}, "", Endpoint::kOther, 3 * kNanoPerCent},
               Row{{.units = {.images = 2}}, "", Endpoint::kImages, 8 * kNanoPerCent},
               Row{{.units = {.images = 10}}, "", Endpoint::kOcr, 4 * kNanoPerCent},
               Row{{.units = {.web_searches = 5}}, "", Endpoint::kRerank, kNanoPerCent},
               Row{{.units = {.speech_characters = 2000}}, "", Endpoint::kAudio, 3 * kNanoPerCent},
               Row{{.units = {.audio_seconds = 100}}, "api:audio.transcriptions", Endpoint::kAudio, kNanoPerCent},
               Row{{.units = {.audio_seconds = 4}}, "api:videos", Endpoint::kOther, 40 * kNanoPerCent},
               Row{{}, "api:videos", Endpoint::kOther, 50 * kNanoPerCent},
               Row{{.input = 5000}, "api:invented", Endpoint::kOther, 2 * kNanoPerCent},
               Row{{.input = 5000}, kTuningOperation, Endpoint::kOther, 12 * kNanoPerCent});
  CAPTURE(row.operation, row.nano_usd);

  const Charge hosted = ChargeOfUnknown(CatalogWith(Hosting::kByType), row.tokens, row.operation, row.endpoint);
  CHECK(hosted.source == CostSource::kEstimate);
  CHECK(hosted.nano_usd == row.nano_usd);

  const Charge own = ChargeOfUnknown(CatalogWith(Hosting::kOwn), row.tokens, row.operation, row.endpoint);
  CHECK((own.source == CostSource::kSelfHosted && own.nano_usd == 0 && !own.partly));

  const Charge undecided = ChargeOfUnknown(CatalogWith(Hosting::kUndecided), row.tokens, row.operation, row.endpoint);
  CHECK((undecided.source == CostSource::kNone && undecided.nano_usd == 0));
}

TEST_CASE("a request that uses nothing gets no estimate") {
  CHECK(ChargeOfUnknown(CatalogWith(Hosting::kByType), {}).source == CostSource::kNone);
}

TEST_CASE("a stored price of 0 and the provider's own figure leave nothing to estimate") {
  Catalog catalog = CatalogWith(Hosting::kByType);
  CHECK(ChargeOfUnknown(catalog, {.input = 9, .charged_nano_usd = 7}, "api:invented").nano_usd == 7);

  catalog.prices["p/"] = {Price()};
  for (const std::string_view operation : {std::string_view(), std::string_view("api:invented"), kTuningOperation}) {
    const Charge charge = ChargeOfUnknown(catalog, {.input = 9}, operation);
    CHECK((charge.source == CostSource::kStored && charge.nano_usd == 0));
  }
}

}  // namespace
}  // namespace aurora::model
