// Splits the difference between the costs of two periods into its causes.
// Source: docs/internals/spend.md#why-the-cost-changed. Thread: pure. Units: nano-USD.
// Always: the causes add up to the difference exactly.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "aurora/v1/admin.pb.h"
#include "controlplane/admin/causes/rates.h"
#include "controlplane/admin/sums/grouping.h"

namespace aurora::causes {

inline constexpr std::string_view kComparedBy = "user_path,provider,model";
inline constexpr size_t kCausesMax = 20;

// Returns at most kCausesMax causes, the largest first, and then "other" for the rest. The groups are by kComparedBy.
std::vector<v1::CostCause> ExplainChange(const sums::Groups& earlier, const sums::Groups& later,
                                         const RateTable& rates);

}  // namespace aurora::causes
