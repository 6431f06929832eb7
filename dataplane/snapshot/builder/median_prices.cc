#include "dataplane/snapshot/builder/median_prices.h"

#include <algorithm>
#include <string_view>
#include <tuple>
#include <vector>

#include "aurora/v1/policy.pb.h"
#include "dataplane/base/types/charge.h"
#include "dataplane/snapshot/builder/convert.h"

namespace aurora::snapshot {
namespace {

struct RankedPrice {
  int64_t cost = 0;
  std::string_view name;
  const model::Price* price = nullptr;
};

model::Price PriceOfTokens(double input_per_mtok, double output_per_mtok) {
  v1::PricingSpec spec;
  spec.set_input_per_mtok(input_per_mtok);
  spec.set_output_per_mtok(output_per_mtok);
  return ConvertPrice(spec);
}

// The name decides between equal costs, so that all nodes choose the same model's cache and batch rates.
model::Price MiddlePrice(std::vector<RankedPrice>& prices, const model::Price& otherwise) {
  if (prices.empty()) {
    return otherwise;
  }
  const auto middle = prices.begin() + std::ssize(prices) / 2;
  std::ranges::nth_element(prices, middle, {}, [](const RankedPrice& one) { return std::tie(one.cost, one.name); });
  return *middle->price;
}

}  // namespace

const model::MedianPrices& DefaultMedianPrices() {
  static const auto* const kPrices = new model::MedianPrices{PriceOfTokens(1, 4), PriceOfTokens(0.1, 0)};
  return *kPrices;
}

std::optional<model::MedianPrices> MedianPricesOf(const StringMap<std::shared_ptr<const model::Facts>>& models) {
  std::vector<RankedPrice> generating;
  std::vector<RankedPrice> embedding;
  for (const auto& [name, facts] : models) {
    const model::Price* const price = facts->prices.empty() ? nullptr : &facts->prices.back();
    if (price != nullptr && price->rates.input > 0 && price->per_request == 0) {
      (price->rates.output > 0 ? generating : embedding).push_back({model::TypicalCost(*price), name, price});
    }
  }
  if (generating.empty() && embedding.empty()) {
    return std::nullopt;
  }
  return model::MedianPrices{MiddlePrice(generating, DefaultMedianPrices().generation),
                             MiddlePrice(embedding, DefaultMedianPrices().embedding)};
}

}  // namespace aurora::snapshot
