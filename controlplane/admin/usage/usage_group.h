// Converts between usage totals and the UsageGroup that reports show. Thread: pure. Errors: none.
#pragma once

#include "aurora/v1/admin.pb.h"
#include "controlplane/admin/sums/cells.h"

namespace aurora::traffic {

// Sets the numbers, and leaves the names of the group to the caller.
void FillGroup(const sums::Sums& sums, v1::UsageGroup* group);

}  // namespace aurora::traffic
