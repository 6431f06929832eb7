// Which budgets count a request, and what the instance of a default allows. Source: docs/reference/limits.md.
// Thread: pure.
#pragma once

#include <string_view>

#include "dataplane/base/types/covering_limits.h"
#include "shared/provider/model_entries.h"

namespace aurora::charges {

// True for every limit that is no model budget.
inline bool CountsModel(const model::CountedLimit& limit, std::string_view provider, std::string_view model) {
  return limit.model_budget().empty() || provider::AnyNamesModel(limit.terms->models, provider, model) ||
         provider::AnyNamesModel(limit.terms->stored_models, provider, model);
}

// As model::ForEachCovering, preceded by the budgets of the key.
template <class Visit>
void ForEachShared(const model::SharedLimits& shared, std::string_view key_id, std::string_view path, Visit visit) {
  if (const auto own = shared.by_key.find(key_id); own != shared.by_key.end()) {
    for (const model::CountedLimit& limit : own->second) {
      visit(limit, std::string_view());
    }
  }
  model::ForEachCovering(shared, path, true, visit);
}

// Raises a budget by the credits that are meant for it. `owner`: a key id or a user path.
void AddCredits(const model::SharedLimits& shared, std::string_view owner, model::CountedLimit& limit);
// Sets what the owner's unfinished jobs hold of a budget.
void SetHeldByJobs(const model::SharedLimits& shared, std::string_view owner, model::CountedLimit& limit);
// It still has the id of the default.
model::CountedLimit InstanceOf(const model::SharedLimits& shared, const model::CountedLimit& fallback,
                               std::string_view child);

}  // namespace aurora::charges
