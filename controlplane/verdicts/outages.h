// The verdict on each outage of a rehearsal. Source: docs/reference/rehearsals.md. Thread: pure. Errors: none.
#pragma once

#include "aurora/v1/admin.pb.h"

namespace aurora::verdicts {

// Sets `served`, and the share and the verdict of each outage.
void JudgeOutages(v1::RehearseOutageResponse& rehearsal);

// The share for people. It is rounded up to a tenth, so that a few failures do not look like none.
double FailedPercent(const v1::Outage& outage);

}  // namespace aurora::verdicts
