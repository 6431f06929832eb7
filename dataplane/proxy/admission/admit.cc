#include "dataplane/proxy/admission/admit.h"

#include <span>
#include <utility>

namespace aurora::admission {
namespace {

// Only the provider that stores a document can read it. If no provider is recorded, that is Mistral.
[[gnu::cold]] void FollowDocument(const model::Catalog& catalog, std::string_view holder, routing::Route& targets) {
  routing::Route holders = targets;
  holders.count = 0;
  for (const routing::Candidate& target : std::span(targets.candidates).first(targets.count)) {
    const model::Provider& provider = catalog.providers[target.provider];
    if (holder.empty() ? provider.type == model::ProviderType::kMistral : provider.name == holder) {
      holders.candidates[holders.count++] = target;
    }
  }

  if (holders.count > 0 && holders.RoleAt(0) == model::TargetRole::kRegular) {
    targets = holders;
  }
}

void SelectTargets(const Admission& admission, const RequestFacts& facts, routing::Route& targets,
                   model::UsageRecord& record, Verdict& verdict) {
  ModelCall call{.model = facts.names_agent ? std::string_view() : facts.model,
                 .route = facts.by_model,
                 .conversation = facts.conversation,
                 .dialect = facts.dialect,
                 .stream = facts.stream,
                 .input_tokens = facts.input_tokens};
  if (Rejected rejected = admission.RouteByModel(call, targets, record)) {
    verdict.rejected = rejected;
  }
  verdict.model = facts.names_agent ? facts.model : call.model;
  verdict.expanded = std::move(call.expanded);
  verdict.had_choice = targets.alias != nullptr || targets.count > 1;

  if (facts.document_at.has_value() && !verdict.rejected) [[unlikely]] {
    FollowDocument(admission.catalog(), *facts.document_at, targets);
  }
}

}  // namespace

Verdict Admit(const Admission& admission, const RequestFacts& facts, routing::Route& targets,
              model::UsageRecord& record) {
  Verdict verdict;
  verdict.model = facts.model;
  const auto fails = [&verdict](Check check, const Rejected& rejected) {
    if (rejected) [[unlikely]] {
      verdict.last_check = check;
      verdict.rejected = rejected;
    }
    return rejected.has_value();
  };

  // The key must be allowed to use the model at each target.
  if (facts.by_model != nullptr) {
    SelectTargets(admission, facts, targets, record, verdict);
    if (verdict.rejected) {
      return verdict;
    }
  }
  if (facts.by_path != nullptr && fails(Check::kNamedModels, admission.CheckModels(targets, *facts.by_path))) {
    return verdict;
  }

  // The caller's budgets must be able to count what the request costs: it needs a price, and may run no second model
  // that has a budget of its own. Whether they have room for it is left to Admission::Reserve.
  const bool needs_price = admission.needs_prices() && facts.may_cost;
  if (needs_price && fails(Check::kPrices, admission.CheckPrices(targets, facts.body, verdict.model, record,
                                                                 facts.unpriced, facts.unmeasurable_operation))) {
    return verdict;
  }
  const bool has_model_budgets = admission.has_model_budgets() && facts.is_metered;
  if (has_model_budgets &&
      fails(Check::kModelBudgets, admission.CheckModelBudgets(targets, facts.body, verdict.model, record))) {
    return verdict;
  }

  // The body may name more models, such as those of fallbacks and tools.
  fails(Check::kOtherModels, admission.CheckOtherModels(targets, facts.body, verdict.model));
  return verdict;
}

}  // namespace aurora::admission
