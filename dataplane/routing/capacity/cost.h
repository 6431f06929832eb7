// What a request takes of a provider's quota, by that provider's own way of counting.
// Source: docs/capacity.md#how-tokens-are-counted. Thread: values.
#pragma once

#include <array>
#include <cstddef>

#include "dataplane/base/types/usage_record.h"

namespace aurora::capacity {

// kLearned counts requests too, against the rate that 429s have shown.
enum Unit : size_t { kRequests, kTokens, kInputTokens, kOutputTokens, kLearned, kUnits };
using Amounts = std::array<double, kUnits>;

using Cause = model::QueueCause;
constexpr Cause CauseOf(size_t unit) {
  return static_cast<Cause>(unit + 1);
}
static_assert(CauseOf(kRequests) == Cause::kRequests && CauseOf(kLearned) == Cause::kLearnedRate);

// The requests of one API key.
struct Flow {
  uint64_t id = 0;
  double weight = 1;
};

// A request, before its usage is known.
struct Demand {
  model::ProviderType type = model::ProviderType::kOpenAi;
  double input = 0;       // estimated tokens
  double max_tokens = 0;  // 0: the client has set none
  double output_weight = 1;
  Flow flow = {};
};

// What the provider reserves for a request that is expected to have so many tokens.
Amounts ReservedFor(const Demand& demand, double input, double output);
// What it has counted when the request has ended.
Amounts CountedFor(const Demand& demand, const model::TokenCounts& used);

}  // namespace aurora::capacity
