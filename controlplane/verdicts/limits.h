// The verdict on a budget or a rate limit. Source: docs/reference/verdicts.md#other-verdicts.
// Thread: pure. Errors: none.
#pragma once

#include <string>

#include "aurora/v1/admin.pb.h"

namespace aurora::verdicts {

// Requires: its state and its forecast are set.
v1::Verdict JudgeLimit(const v1::LimitState& limit);

// Puts the worst verdicts first, and among them the most used limits.
void SortByVerdict(v1::ListLimitsResponse& limits);

// Returns "on 3 Jan", or "at 14:05 UTC" for a period of at most a day, in the zone of the budget.
std::string WhenItRunsOut(const v1::LimitState& budget);

}  // namespace aurora::verdicts
