// Creates the cluster's key for the placeholders of guardrails, once one needs it.
// Source: docs/internals/rows.md. Thread: any. Always: the key is in no audit entry.
#pragma once

#include "aurora/v1/policy.pb.h"
#include "controlplane/admin/handlers/handlers.h"

namespace aurora::admin {

// Makes the write of a guardrail create the key in the same transaction.
void AddPlaceholderKey(const v1::GuardrailSpec& guardrail, store::WriteRequest& request);
// Creates the key for guardrails that were stored without one. The caller repeats it now and then.
void BackfillPlaceholderKey(const Deps& deps);

}  // namespace aurora::admin
