// What a changed budget has counted in its period, which is longer than the hour that a plan replays.
// Thread: stateless.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "aurora/v1/admin.pb.h"
#include "aurora/v1/replay.pb.h"
#include "controlplane/admin/handlers/plans/rehearsal.h"
#include "shared/provider/model_entries.h"
#include "shared/time_zone/time_zone.h"

namespace aurora::admin {

// A budget for all models has no name and no patterns. Absent: the row is no budget.
std::optional<v1::ModelBudgetSpec> BudgetIn(const RehearsedRow& row);
v1::GetUsageSummaryRequest SpendingQuery(const v1::ModelBudgetSpec& budget, tz::Zone default_zone, int64_t unix_s);
// `usage`: the response to that query.
void AddSpending(const v1::ModelBudgetSpec& budget, std::span<const provider::StoredModel> stored,
                 const v1::GetUsageSummaryResponse& usage, v1::ReplayRequest& out);
// Returns those that could be read.
std::vector<provider::StoredModel> ReadStoredModels(store::Reader& reader);

}  // namespace aurora::admin
