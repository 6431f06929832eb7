// Replaces what guardrails find in the labels of a request: `user`, `metadata`, the name of an uploaded file and the
// like. Providers key their caches and their abuse detection by these, and no client could take them back.
// Source: docs/reference/guardrail-rules.md#identifiers-and-file-names. Thread: one at a time. Bounds: linear.
// Always: nothing is blocked, whatever a guardrail's action. A value has the same placeholder in every request of its
// key and on every node, and the result is a label that its provider accepts if it accepted the original.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/guardrails/content/edits.h"
#include "dataplane/guardrails/engine/plan.h"

namespace aurora::guard {

// Returns true if it has added an edit.
bool HideInLabel(const Checks& checks, const RequestLabel& label, Edits& edits, Report& report);
// The same for the headers in which Google's SDK repeats the name of a file, and Amazon's sends its labels. Returns all
// lines, or "" if they stay as they are.
std::string HideInLabelHeaders(const Checks& checks, std::string_view lines, Report& report);

}  // namespace aurora::guard
