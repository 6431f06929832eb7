// The models that a catalog serves, for the admin API. Thread: pure.
#pragma once

#include <cstdint>
#include <string>

#include "dataplane/base/types/snapshot.h"

namespace aurora::explain {

// An aurora.v1.ListServedModelsResponse in JSON, with the prices in effect at this time. The only health
// that it knows is "disabled".
std::string ServedModels(const model::Catalog& catalog, int64_t unix_s);

}  // namespace aurora::explain
