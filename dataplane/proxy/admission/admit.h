// Admit: the one decision whether an authenticated caller may make a request, and to which targets it may go. Requests,
// Realtime sessions, plans, rehearsals and `explain` all ask it, so the last three cannot disagree with the first two.
// Source: docs/internals/request-path.md. Thread: one loop. Pure. Errors: a Rejection that names the rule.
// Always: it takes nothing from the limits. Filters and the cache change what a request costs after it has been
// admitted, so Admission::Reserve charges the ledger later, for the targets that Admit has returned.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "dataplane/proxy/admission/admission.h"

namespace aurora::admission {

// What is known of a request once its body has been read. A caller that has no body leaves those members empty.
struct RequestFacts {
  // The name that the caller has used. "": the provider's default, or none.
  std::string_view model = {};

  // Set if the model selects the targets. Otherwise they are known already: the path has selected the provider, or the
  // request was admitted before a filter changed its body.
  const routes::RouteInfo* by_model = nullptr;
  // These six apply only with `by_model`.
  model::Dialect dialect = model::Dialect::kOpenAi;
  bool stream = false;
  bool names_agent = false;            // `model` is one of Google's agents, which no provider lists.
  std::string_view conversation = {};  // the JSON body, if it is a turn of a conversation
  int64_t input_tokens = 0;            // estimated; only needed if Catalog::has_size_rules
  // Set if the request reads a stored document. It is the provider that is recorded as storing it, or "".
  std::optional<std::string_view> document_at = {};

  // Set if the path has selected the provider, and the request's models have not been checked there yet.
  const NamedModels* by_path = nullptr;

  JsonBody body = {};
  bool is_metered = true;  // False: limits and budgets count it as free.
  bool may_cost = true;    // False: it is not metered, or its operation is known to be free.
  // The name of its operation if its usage will be unknown. Only needed if Admission::needs_prices.
  std::string_view unmeasurable_operation = {};
  Unpriced unpriced = Unpriced::kRemove;
};

// The checks of Admit, in their order.
enum class Check : uint8_t { kTargets, kNamedModels, kPrices, kModelBudgets, kOtherModels };

struct Verdict {
  Rejected rejected = std::nullopt;
  Check last_check = Check::kTargets;  // With `rejected`, it is the one that has failed.
  bool had_choice = false;             // The model is an alias, or had several targets before any was removed.
  std::string_view model;              // RequestFacts::model, in the catalog's spelling
  routing::Expansion expanded;         // It must be kept as long as the targets.
};

// Fills `targets` in the order of their turn, or removes those of them that may not serve the request. `record` has the
// caller's person, session and tags. It gets the requested model, and the provider or rule that a rejection concerns.
Verdict Admit(const Admission& admission, const RequestFacts& facts, routing::Route& targets,
              model::UsageRecord& record);

}  // namespace aurora::admission
