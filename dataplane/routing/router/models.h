// The answers to GET /v1/models and GET /v1/models/{id}: the models that a key may use, in the caller's dialect.
// Thread: pure. Bounds: one page lists all.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/routing/health/health.h"
#include "shared/base/time.h"

namespace aurora::listing {

std::string ListModels(const model::Catalog& catalog, const model::AuthKey& key, health::Health& health, Instant now,
                       model::Dialect dialect);
// "" if the key may use no such model. Every model can also be named as provider/name.
std::string FindModel(const model::Catalog& catalog, const model::AuthKey& key, health::Health& health, Instant now,
                      model::Dialect dialect, std::string_view wanted);

}  // namespace aurora::listing
