#include "dataplane/routing/capacity/cost.h"

#include <algorithm>

#include "shared/provider/quota_rules.h"

namespace aurora::capacity {
namespace {

using model::ProviderType;

Amounts AmountsOf(const Demand& demand, double input, double output) {
  double tokens = input + output * demand.output_weight;
  if (provider::CountsOnlyInput(demand.type)) {
    tokens = input;
  } else if (demand.type == ProviderType::kOpenAi && demand.max_tokens > 0) {
    tokens = std::max(input, demand.max_tokens);
  } else if (demand.type == ProviderType::kAzure && demand.max_tokens > 0) {
    tokens = input + demand.max_tokens;
  }
  return {1, tokens, input, output, 1};
}

}  // namespace

bool Demand::uncertain() const {
  return cacheable && provider::CacheReadsAreFree(type);
}

Amounts ExpectedFor(const Demand& demand, double input, double output) {
  return AmountsOf(demand, input, demand.max_tokens > 0 ? std::min(output, demand.max_tokens) : output);
}

Amounts ReservedFor(const Demand& demand, double input, double output) {
  Amounts amounts = ExpectedFor(demand, input, output);
  if (demand.type == ProviderType::kBedrock) {
    amounts[kTokens] = std::max(amounts[kTokens], input + demand.max_tokens);
  }
  return amounts;
}

Amounts CountedFor(const Demand& demand, const model::TokenCounts& used) {
  const int64_t input =
      std::max<int64_t>(used.input - (provider::CacheReadsAreFree(demand.type) ? used.cached_input : 0), 0);
  return AmountsOf(demand, static_cast<double>(input), static_cast<double>(used.output));
}

}  // namespace aurora::capacity
