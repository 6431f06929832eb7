// Charge: what a request costs, and who says so (docs/reference/pricing.md). The operator's price counts first, then
// the provider's own figure, then the model catalog, then an estimate.
// Thread: pure. Errors: none; without a price or an estimate (estimates.h) a request costs 0.
// Always: a charge of 0 whose price does not cover what the request has used has no source, or is `partly`.
#pragma once

#include <cstdint>
#include <string_view>

#include "dataplane/base/types/facts.h"
#include "dataplane/base/types/snapshot.h"
#include "dataplane/base/types/usage_record.h"

namespace aurora::model {

struct Charge {
  CostSource source = CostSource::kNone;
  int64_t nano_usd = 0;
  bool partly = false;  // the price lacks something that the request used, so the cost is too low
  // What the request would have cost without the provider's prompt cache, less what it costs. Negative if the surcharge
  // for its cache writes exceeds the discount for its reads.
  int64_t prompt_cache_savings_nano_usd = 0;
};

struct Bill {
  std::string_view provider;
  std::string_view model;
  int64_t began_s = 0;  // Unix time
  bool failed = false;  // a failed request that used no tokens costs nothing
  const TokenCounts* tokens = nullptr;
  std::string_view response_model = {};  // for FactsOfRequest (deployments.h)
  // The name of the operation, such as "api:videos", if the vendor bills something that `tokens` do not show.
  std::string_view operation = {};
  bool may_be_agent = false;             // `model` is that of an interaction at Google
  Endpoint endpoint = Endpoint::kOther;  // It chooses among the estimates.
};

// An agent without a price is estimated at that of this model, the most expensive one that it can run.
inline constexpr std::string_view kModelOfAgents = "gemini-pro-latest";

// Tokens and other units at this price. The source is left to the caller.
Charge ChargeAt(const Price& price, const TokenCounts& tokens);

// `facts`: those of the model; null: nothing is known of it.
Charge ChargeOf(const Catalog& catalog, const Facts* facts, const Bill& bill);

// The price of a model whose provider names none: the operator's, the catalog's, or an estimate. Null: it has none.
const Price* PriceOf(const Catalog& catalog, const Facts* facts, std::string_view provider, std::string_view model,
                     int64_t unix_s);

// Whether a price gives the cost of a request without knowing its usage: it is one per request, or 0.
bool NeedsNoUsage(const Price& price);

// The stored price of this operation itself, which no price for a whole provider replaces. Null: it has none.
const Price* PriceOfOperation(const Catalog& catalog, std::string_view provider, std::string_view operation,
                              int64_t unix_s);

// Whether an operation whose usage is unknown needs no price of its own for this model at this provider.
bool CoversOperations(const Catalog& catalog, std::string_view provider, std::string_view model, int64_t unix_s);

// What a request costs that has three input tokens for each output token, in a unit of its own; for comparing models.
// Models on the operator's own machines cost 0. Others without a price cost the most.
int64_t TypicalCost(const Price* price, const Provider& provider);
int64_t TypicalCost(const Price& price);

// Null: the catalog has no such provider.
const Provider* ProviderNamed(const Catalog& catalog, std::string_view name);

// A budget that covers this key; null: there is none. `rejecting`: only one with reject_unpriced counts.
const CountedLimit* FindBudget(const Snapshot& snapshot, std::string_view key_id, std::string_view user_path,
                               bool rejecting);

// Whether this model has no price although it may cost money. `model` "": the request names none.
bool IsUnpriced(const Catalog& catalog, const Provider& provider, std::string_view model, int64_t unix_s);

// Whether the only price of this model is that of a related one.
bool IsEstimated(const Catalog& catalog, std::string_view provider, std::string_view model, int64_t unix_s);

// The facts of "provider/name"; null: nothing is known of it.
const Facts* FactsOf(const Catalog& catalog, std::string_view provider, std::string_view name);

}  // namespace aurora::model
