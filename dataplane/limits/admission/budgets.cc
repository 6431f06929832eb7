#include "dataplane/limits/admission/budgets.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "dataplane/limits/ledger/types.h"

namespace aurora::charges {

void AddCredits(const model::SharedLimits& shared, std::string_view owner, model::CountedLimit& limit) {
  const auto found = shared.credits.empty() ? shared.credits.end() : shared.credits.find(owner);
  if (found == shared.credits.end() || limit.unit != model::LimitUnit::kMicroUsd) {
    return;
  }
  model::BudgetTerms terms = limit.terms == nullptr ? model::BudgetTerms() : *limit.terms;
  for (const model::Credit& credit : found->second) {
    if (credit.window == limit.window && credit.model_budget == terms.name) {
      terms.credit = std::min(terms.credit + credit.amount, quota::kUnitsMax - limit.max);
    }
  }
  limit.max += terms.credit;
  limit.terms = std::make_shared<const model::BudgetTerms>(std::move(terms));
}

void SetHeldByJobs(const model::SharedLimits& shared, std::string_view owner, model::CountedLimit& limit) {
  int64_t held = 0;
  if (const auto found = shared.jobs.find(owner); found != shared.jobs.end()) {
    for (const model::HeldByJobs& jobs : found->second) {
      const bool counts = jobs.model.empty() || CountsModel(limit, jobs.provider, jobs.model);
      held = std::min(held + (counts ? jobs.amount : 0), quota::kUnitsMax);
    }
  }
  if (limit.unit == model::LimitUnit::kMicroUsd && held != limit.held_by_jobs()) {
    model::BudgetTerms terms = limit.terms == nullptr ? model::BudgetTerms() : *limit.terms;
    terms.held_by_jobs = held;
    limit.terms = std::make_shared<const model::BudgetTerms>(std::move(terms));
  }
}

model::CountedLimit InstanceOf(const model::SharedLimits& shared, const model::CountedLimit& fallback,
                               std::string_view child) {
  model::CountedLimit instance = fallback;
  instance.instance = true;
  instance.path = std::make_shared<const std::string>(child);
  AddCredits(shared, child, instance);
  if (!shared.jobs.empty()) [[unlikely]] {
    SetHeldByJobs(shared, child, instance);
  }
  return instance;
}

}  // namespace aurora::charges
