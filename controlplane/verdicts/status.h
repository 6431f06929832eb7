// The verdict on a cluster and on a node, from their faults. Source: docs/reference/verdicts.md#health.
// Thread: pure. Errors: none. Always: a status is healthy if and only if it has no `reasons`.
#pragma once

#include "aurora/v1/admin.pb.h"
#include "controlplane/faults/faults.h"

namespace aurora::verdicts {

// These add the fault, and its text to `reasons` or `warnings`.
void AddFault(const faults::Fault& fault, v1::GetClusterStatusResponse& status);
void AddFault(const faults::Fault& fault, v1::GetNodeStatusResponse& status);

// A hub of 0.6.0 reports only texts. This makes faults of them, and does nothing for a later hub.
void AdoptTexts(v1::GetClusterStatusResponse& status);

// These sort the faults and set the verdict. That of a node covers `status.cluster` too, whose faults it copies.
void JudgeCluster(v1::GetClusterStatusResponse& status);
void JudgeNode(v1::GetNodeStatusResponse& status);

}  // namespace aurora::verdicts
