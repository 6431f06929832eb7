// The budgets of a Team are ordinary Budget rows, so that every version enforces them. A write of a team writes them
// too, and a read shows them. Source: docs/reference/teams-and-people.md. Internal to controlplane/admin/handlers.
// Thread: the caller's.
#pragma once

#include <vector>

#include "controlplane/admin/handlers/policy/plan.h"

namespace aurora::admin {

// Takes the amounts out of a team's plan, and returns the plans of their budgets. Other plans have none.
absl::StatusOr<std::vector<Plan>> SplitOffBudgets(const DocumentIn& in, const Plan& plan);
// Fills in the amounts of a stored team.
void ShowTeamBudgets(store::Reader& reader, v1::TeamSpec& team);
// Returns the rows of those amounts.
std::vector<store::Entry> FindTeamBudgets(store::Reader& reader, const std::string& path);
// Handles the put of a team as an apply, which writes the team and its budgets, or nothing.
void PutTeamWithBudgets(PolicyCalls& calls, const Caller& caller, const v1::PutEntityRequest& put,
                        const Reply<v1::PutEntityResponse>& reply);

}  // namespace aurora::admin
