// Decodes one JSON string after another in the same memory. Thread: pure. Errors: none.
#pragma once

#include <string>
#include <string_view>

namespace aurora::dialect {

// The text that AppendUnescaped would append. It lies at the front of `scratch`, which keeps its size, because a string
// fills all that it grows by with zeros. Requires: `content` does not lie in `scratch`.
std::string_view UnescapeInto(std::string& scratch, std::string_view content);

}  // namespace aurora::dialect
