// Rewrites RE2 patterns, so that several fit into one and so that an unfinished match can be found.
// Source: https://github.com/google/re2/wiki/Syntax. Thread: pure. Requires: a pattern that RE2 accepts.
// Always: Grouped matches what the pattern matches. Unfinished, anchored at the end of a text, matches there what more
// text could complete to a match, and every match that ends there.
#pragma once

#include <string>
#include <string_view>

namespace aurora::regex {

// The pattern as one group without captures.
std::string Grouped(std::string_view pattern, bool ignore_case);
std::string Unfinished(std::string_view pattern, bool ignore_case);

}  // namespace aurora::regex
