// Applies a workflow's `fallback: false` to a route. Source: docs/guides/guardrails.md#workflows. Thread: pure.
// Always: the result does not depend on the health, the quota or the budget of any target, so no outage can move a
// request to a later order.
#pragma once

#include <string_view>

#include "absl/functional/function_ref.h"
#include "dataplane/routing/router/route.h"

namespace aurora::routing {

// Whether the workflow of this target lets a request go on to a later order.
using FallsBack = absl::FunctionRef<bool(std::string_view provider, std::string_view model)>;

// Removes the candidates that come after a target which does not fall back. The providers of a name that is no alias
// have an order each. If that target is disabled or gone, no candidate may remain, and the route then has kNotFound.
// Requires: `question` has been resolved to `route`, which has a candidate.
void DropLaterOrders(const model::Catalog& catalog, const Question& question, const health::Health& health,
                     FallsBack falls_back, Route& route);

}  // namespace aurora::routing
