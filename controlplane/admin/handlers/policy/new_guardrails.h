// The rules for the write of a guardrail that depend on what is stored. They keep a new one from checking less than its
// author expects, and leave the stored ones as they are. Source: docs/guides/guardrails.md#workflows.
// Thread: the store's. Errors: InvalidArgument "field: …" (controlplane/policy/kinds/field.h).
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "aurora/v1/policy.pb.h"
#include "controlplane/policy/store/store.h"

namespace aurora::admin {

using Workflows = std::vector<v1::WorkflowSpec>;

absl::StatusOr<Workflows> ReadActiveWorkflows(store::Reader& reader);

// In these two, `old` is the guardrail that the write replaces, or null.

// A Presidio guardrail without roles checks only the user's messages, so only one that already lacks them may do so.
absl::Status CheckStatesRoles(const v1::GuardrailSpec* old, const v1::GuardrailSpec& guardrail);
// Rejects a guardrail that would not run because the list of a workflow omits it. `before` and `after` are the
// workflows around the whole change, so a file may name the guardrail in them, or bring a list of its own.
absl::Status CheckNotShadowed(const v1::GuardrailSpec* old, const v1::GuardrailSpec& guardrail, const Workflows& before,
                              const Workflows& after);

// Adds that check to an edit that writes a guardrail and nothing else.
store::Edit RejectShadowedGuardrail(store::Edit edit);
// The same check for a guardrail that a larger change has written. `old` is null if it has created it.
absl::Status CheckNotShadowed(const store::Entry* old, const store::Entry& written, const Workflows& before,
                              const Workflows& after);

}  // namespace aurora::admin
