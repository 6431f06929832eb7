#include "controlplane/admin/handlers/budgets/credits.h"

#include "controlplane/policy/kinds/spending.h"
#include "shared/base/calendar_period.h"
#include "shared/base/lower_case.h"

namespace aurora::admin {
namespace {

bool HasCreditedBudget(store::Reader& reader, const std::string& scope, const v1::CreditSpec& credit) {
  if (credit.model_budget().empty()) {
    const auto entry = reader.Get(schema::kBudget, scope + "@" + kinds::NameOfPeriod(credit.period()));
    return entry.ok() && entry->resolved.has_value();
  }
  const auto entry = reader.Get(schema::kModelBudget, scope + "@" + credit.model_budget());
  v1::ModelBudgetSpec budget;
  return entry.ok() && budget.ParseFromString(entry->resolved.value_or("")) && budget.period() == credit.period();
}

}  // namespace

std::vector<std::string> CompleteCredit(const store::EditContext& ctx, int64_t now_s, v1::CreditSpec& credit) {
  const std::string period = kinds::NameOfPeriod(credit.period());
  if (!credit.has_expires_at()) {
    v1::CreditSpec stored;
    const bool keeps = stored.ParseFromString(ctx.current.resolved.value_or("")) && stored.period() == credit.period();
    credit.mutable_expires_at()->set_seconds(keeps ? stored.expires_at().seconds()
                                                   : CalendarPeriodAt(period, now_s).until_s);
  }
  if (credit.expires_at().seconds() <= now_s) {
    return {"expires_at: the credit has expired; to grant another one, give it a new name"};
  }
  const std::string& scope = credit.scope();
  const std::string parent = scope.substr(0, scope.rfind('/') + 1);
  for (const std::string& owner : {scope, parent + Utf8ToLower(scope.substr(parent.size())), parent + "*"}) {
    if (HasCreditedBudget(ctx.reader, owner, credit)) {
      return {};
    }
  }
  const std::string budget = credit.model_budget().empty() ? "budget" : "model budget " + credit.model_budget();
  return {"scope: " + scope + " has no " + budget + " per " + period + " yet, which this credit would raise"};
}

}  // namespace aurora::admin
