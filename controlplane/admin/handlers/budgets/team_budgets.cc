#include "controlplane/admin/handlers/budgets/team_budgets.h"

#include <optional>
#include <string>
#include <utility>

#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

std::string BudgetIdOfTeam(const v1::TeamSpec& team, bool per_person) {
  return "path:" + team.path() + (per_person ? "/*@month" : "@month");
}

// An existing budget keeps its other fields, such as the threshold of its alert.
absl::StatusOr<Plan> PlanTeamBudget(const DocumentIn& in, const v1::TeamSpec& team, bool per_person) {
  const std::string spec = R"({"limit_usd": 1})";
  AURORA_ASSIGN_OR_RETURN(
      Plan plan, PlanOf({in.deps, in.caller, BudgetIdOfTeam(team, per_person), spec, in.now_ms}, schema::kBudget));

  const double usd = per_person ? team.person_budget_usd() : team.budget_usd();
  const bool only_creates = !in.caller.if_none_match.empty();
  plan.write.edit = [=, state = plan.state, put = plan.write.edit](
                        const store::EditContext& ctx) -> absl::StatusOr<std::optional<replication::Write>> {
    auto& budget = static_cast<v1::BudgetSpec&>(*state->entity);
    budget.set_people_only(per_person);
    if (ctx.current.resolved.has_value()) {
      budget.ParseFromString(*ctx.current.resolved);
      if (only_creates && budget.limit_usd() != usd) {
        return AlreadyExists("the Budget " + ctx.current.id +
                             " already exists with another amount; create the team without one, and then change it");
      }
    }
    budget.set_limit_usd(usd);
    budget.set_enabled(true);
    return put(ctx);
  };
  return plan;
}

std::optional<double> LimitOfBudget(store::Reader& reader, const std::string& id) {
  const absl::StatusOr<store::Entry> row = reader.Get(schema::kBudget, id);
  v1::BudgetSpec budget;
  const bool enforced = row.ok() && budget.ParseFromString(row->resolved.value_or("")) && budget.enabled();
  return enforced ? std::optional(budget.limit_usd()) : std::nullopt;
}

v1::PutEntityResponse PutResponseOf(const v1::ApplyResponse& applied) {
  v1::PutEntityResponse out;
  out.set_name(applied.documents(0).name());
  out.set_created(applied.documents(0).result() == "created");
  *out.mutable_propagation() = applied.propagation();
  for (const v1::AppliedDocument& document : applied.documents()) {
    out.set_changed(out.changed() || document.result() != "unchanged");
    out.mutable_warnings()->MergeFrom(document.warnings());
  }
  return out;
}

}  // namespace

absl::StatusOr<std::vector<Plan>> SplitOffBudgets(const DocumentIn& in, const Plan& plan) {
  std::vector<Plan> budgets;
  if (plan.kind != schema::kTeam) {
    return budgets;
  }
  auto& team = static_cast<v1::TeamSpec&>(*plan.state->entity);
  for (const bool per_person : {false, true}) {
    if (per_person ? team.has_person_budget_usd() : team.has_budget_usd()) {
      AURORA_ASSIGN_OR_RETURN(budgets.emplace_back(), PlanTeamBudget(in, team, per_person));
    }
  }
  team.clear_budget_usd();
  team.clear_person_budget_usd();
  return budgets;
}

void ShowTeamBudgets(store::Reader& reader, v1::TeamSpec& team) {
  if (const std::optional<double> usd = LimitOfBudget(reader, BudgetIdOfTeam(team, /*per_person=*/false))) {
    team.set_budget_usd(*usd);
  }
  if (const std::optional<double> usd = LimitOfBudget(reader, BudgetIdOfTeam(team, /*per_person=*/true))) {
    team.set_person_budget_usd(*usd);
  }
}

std::vector<store::Entry> FindTeamBudgets(store::Reader& reader, const std::string& path) {
  v1::TeamSpec team;
  team.set_path(path);
  std::vector<store::Entry> budgets;
  for (const bool per_person : {false, true}) {
    const std::string id = BudgetIdOfTeam(team, per_person);
    if (auto row = reader.Get(schema::kBudget, id); row.ok() && LimitOfBudget(reader, id).has_value()) {
      budgets.push_back(*std::move(row));
    }
  }
  return budgets;
}

void PutTeamWithBudgets(PolicyCalls& calls, const Caller& caller, const v1::PutEntityRequest& put,
                        const Reply<v1::PutEntityResponse>& reply) {
  v1::ApplyRequest apply;
  *apply.mutable_options() = put.options();
  v1::ApplyDocument& document = *apply.add_documents();
  document.set_kind(put.kind());
  document.set_name(put.name());
  document.set_spec(put.entity());

  calls.Handle(caller, apply, [=, &calls](const absl::StatusOr<v1::ApplyResponse>& applied) {
    if (!applied.ok()) {
      reply(applied.status());
      return;
    }
    v1::GetEntityRequest get;
    get.set_kind(put.kind());
    get.set_name(applied->documents(0).name());
    calls.Handle(caller, get, [=](const absl::StatusOr<v1::GetEntityResponse>& stored) {
      v1::PutEntityResponse out = PutResponseOf(*applied);
      out.set_entity(stored.ok() ? stored->entity() : put.entity());  // A write that is only planned stores nothing.
      reply(std::move(out));
    });
  });
}

}  // namespace aurora::admin
