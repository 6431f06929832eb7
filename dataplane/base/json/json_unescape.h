// Decodes the escapes of JSON strings. Thread: pure. Errors: none.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace aurora::dialect {

// The text that AppendUnescaped would append. It lies at the front of `scratch`, which keeps its size, because a string
// fills all that it grows by with zeros. Requires: `content` does not lie in `scratch`.
std::string_view UnescapeInto(std::string& scratch, std::string_view content);

// The bytes that AppendUnescaped reads as one character. Requires: `content` begins with an escape.
size_t EscapeSize(std::string_view content);

}  // namespace aurora::dialect
