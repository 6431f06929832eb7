// Searches of long texts, with the vector instructions that this processor has (kernels.h).
// Thread: pure. Bounds: linear time, whatever the text is; nothing outside the text is read.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

namespace aurora::scan {

inline constexpr size_t kNone = std::string_view::npos;

// As text.find(part, from), which is a hundred times slower on a text that consists of the first byte of `part`.
size_t Find(std::string_view text, std::string_view part, size_t from = 0);
inline bool Contains(std::string_view text, std::string_view part) {
  return Find(text, part) != kNone;
}

// A digit is lone if none of the kDigitReach bytes after it is a digit.
inline constexpr size_t kDigitReach = 4;
enum class LoneDigits : bool { kFind, kSkip };
// The first digit or '@' from `from` on; kNone: there is none.
size_t FindDigitOrAt(std::string_view text, size_t from, LoneDigits lone);

// The position of the quote that ends a JSON string. kNone: there is none, or the string has a control character or an
// invalid escape. UTF-8 is not checked.
// Requires: `from` is inside the string, after its opening quote, and no escape is open there.
size_t EndOfJsonString(std::string_view text, size_t from);

// Writes the text that the content of a JSON string stands for to `out`, and moves `out` to its end. Stops at the first
// \u, or at a backslash that ends the content, and returns that position; content.size(): there is none.
// Requires: `out` has room for the rest of the content, all of which may be overwritten.
size_t UnescapeShort(std::string_view content, size_t from, char*& out);

// What SkipJsonValue notices on its way.
struct Skipped {
  // A middle is at least this far from both quotes of its string.
  static constexpr size_t kMarginBytes = 63;

  bool ascii = true;  // false if the value has a byte above 127, and perhaps if one follows it
  std::vector<std::string_view>* middles = nullptr;  // if set, it gets parts of long strings, in their order
};
// The position after the JSON string, array or object that begins at `from`. kNone: it does not end, or a string in it
// has a control character. Nothing else is checked, and brackets are counted and not compared: `[}` is an array.
// Requires: text[from] is '"', '[' or '{'.
size_t SkipJsonValue(std::string_view text, size_t from, Skipped& skipped);

}  // namespace aurora::scan
