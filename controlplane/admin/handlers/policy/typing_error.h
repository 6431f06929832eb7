// Tells a mistyped name from one of a series. Thread: pure.
#pragma once

#include <string_view>

namespace aurora::admin {

// Whether the names differ by one missing, extra, wrong or swapped character. Short names do not count, nor do those
// that differ as team-1 and team-2 or team-a and team-b do.
bool IsTypingError(std::string_view typed, std::string_view known);

}  // namespace aurora::admin
