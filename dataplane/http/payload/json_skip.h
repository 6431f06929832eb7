// SkipJson: finds the end of a JSON string, array or object without reading what is in it, 64 bytes at a time.
// Source: the masks of "Parsing Gigabytes of JSON per Second" (Langdale and Lemire, 2019), without its index of tokens.
// Thread: pure. Bounds: one pass, no recursion, no memory.
// Errors: kNoEnd for a value that does not end, a string with a control character, and text that is not UTF-8.
// Brackets are counted and not compared: `[}` is an array.
#pragma once

#include <cstddef>
#include <string_view>

namespace aurora::llm {

inline constexpr size_t kNoEnd = std::string_view::npos;

// False: this CPU lacks the instructions, and SkipJson must not be called.
bool CanSkipJson();

// The position after the value that begins at `from`.
// Requires: text[from] is '"', '[' or '{'; kJsonPadding readable bytes after `text`.
size_t SkipJson(std::string_view text, size_t from);

}  // namespace aurora::llm
