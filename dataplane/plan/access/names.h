// The model names that a survey of access tries. Clients may send any name, so these stand for all of them: a name that
// ends in * is tried as it is written, and so gets the treatment of a model that no list has. Thread: pure.
#pragma once

#include <set>
#include <string>

#include "dataplane/base/types/snapshot.h"

namespace aurora::plan {

using ModelNames = std::set<std::string>;

// The aliases, the known models, and what the patterns among the aliases make of those.
ModelNames NamesInCatalog(const model::Catalog& catalog);
// The further names that the rules of a key or of its teams allow.
ModelNames NamesInRules(const model::Catalog& catalog, const model::AuthKey& key);
// All names by which a request can get to this model, which is "provider/model" or "model".
ModelNames NamesLeadingTo(const model::Catalog& catalog, const std::string& wanted);

}  // namespace aurora::plan
