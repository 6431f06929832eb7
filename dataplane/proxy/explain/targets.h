// Which models a request could use, in which order it would ask them, and why. Thread: pure.
#pragma once

#include <string_view>
#include <vector>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/proxy/explain/explain.h"
#include "dataplane/routing/health/health.h"
#include "dataplane/routing/router/route.h"

namespace aurora::explain {

// `all_orders`: what routing::Resolve says for the question. `route`: what routing::DropLaterOrders leaves of it.
std::vector<Target> TargetsOf(const model::Catalog& catalog, const routing::Question& question,
                              const routing::Route& route, const health::Health& health,
                              const routing::Route& all_orders);

}  // namespace aurora::explain
