// The notes of an import as a report: lost protections first, and repeated notes folded into one. Thread: pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "shared/litellm/import.h"

namespace aurora::litellm {

// Folds notes that differ only in the indexes of their fields into the first, whose text then names the others.
std::vector<Note> Fold(const std::vector<Note>& notes);

// "protection", "changed" or "info".
std::string_view NameOf(Severity severity);

// One line for each note under the heading of its severity, and a last line with the totals.
std::string Summary(const Imported& imported, bool fold);

}  // namespace aurora::litellm
