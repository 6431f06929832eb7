// Needed: short runs of bytes that each match of a pattern contains. A text without them needs no regular expression.
// Thread: pure. Requires: a pattern that RE2 accepts.
#pragma once

#include <string_view>
#include <vector>

#include "dataplane/base/scan/run_set.h"

namespace aurora::regex {

using Clause = std::vector<scan::Run>;  // a text satisfies it if it contains one of the runs

// Clauses that each match satisfies, the most selective first. Each fits a RunSet. Empty: none is certain, or ordinary
// text satisfies them. One exception is left to the caller: where a run has both cases of k or s, a match may have the
// Kelvin sign or the long s instead.
std::vector<Clause> Needed(std::string_view pattern, bool ignore_case);

// All bytes that a match may contain, with or without regard to case, and perhaps others.
scan::ByteSet AlphabetOf(std::string_view pattern);

}  // namespace aurora::regex
