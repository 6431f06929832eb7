// Which models a request could use, in which order it would ask them, and why. Thread: pure.
#pragma once

#include <string_view>
#include <vector>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/proxy/admission/trial.h"
#include "dataplane/proxy/explain/explain.h"
#include "dataplane/routing/health/health.h"
#include "dataplane/routing/router/route.h"

namespace aurora::explain {

// `route` has the targets that the trial has kept. They come first in the result.
std::vector<Target> TargetsOf(const model::Catalog& catalog, const routing::Question& question,
                              const routing::Route& route, const health::Health& health, const admission::Trial& trial);

}  // namespace aurora::explain
