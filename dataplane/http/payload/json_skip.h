// SkipJson: finds the end of a JSON string, array or object without reading what is in it.
// Thread: pure. Bounds: one pass, no recursion, no memory.
// Errors: kNoEnd for a value that does not end, a string with a control character, and text that is not UTF-8.
// Brackets are counted and not compared: `[}` is an array.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

namespace aurora::llm {

inline constexpr size_t kNoEnd = std::string_view::npos;

// The position after the value that begins at `from`. `middles`: see scan::Skipped.
// Requires: text[from] is '"', '[' or '{'.
size_t SkipJson(std::string_view text, size_t from, std::vector<std::string_view>* middles = nullptr);

}  // namespace aurora::llm
