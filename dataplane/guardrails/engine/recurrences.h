// Hides a value wherever it recurs after it was detected. A response has put it where the model chose, as in
// `mysql -pVALUE`, and the client sends that back. Thread: one at a time. Bounds: linear in the request.
// Always: the turns before its detection stay as they were sent, so the provider's prompt cache holds.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/guardrails/engine/body_check.h"
#include "dataplane/guardrails/engine/value_search.h"

namespace aurora::guard {

// The forms of a value that are searched in decoded texts.
std::vector<std::string> RecurringForms(const Original& original);
// Whether a value is so short, or so much like a word or a number, that it also occurs by chance.
bool MayBeOrdinaryText(std::string_view value);

// `recalled`: further values, which are hidden in all turns. They must outlive the result.
ValueSearch::Values RecurringValues(const Originals& originals, std::span<const Original> recalled);

// False: with these edits, the request has none of the values. It is not parsed for this.
bool MayHaveRecurrences(std::string_view request, Edits& edits, const ValueSearch::Values& values);

// Nothing: the request stays as it is.
std::optional<std::string> HideRecurrences(Form form, std::string_view request, const ValueSearch& search,
                                           Workspace& work, Report& report);

}  // namespace aurora::guard
