#include "shared/base/utf8.h"

#include <simdjson.h>

namespace aurora {
namespace {

// simdjson does not say where a text is invalid, so this asks it about one character at a time.
size_t FirstInvalidByte(std::string_view s, size_t from) {
  while (from < s.size()) {
    const size_t length = Utf8SequenceLength(s.substr(from));
    if (length == 0) {
      break;
    }
    from += length;
  }
  return from;
}

}  // namespace

bool IsUtf8(std::string_view s) {
  return s.empty() || simdjson::validate_utf8(s.data(), s.size());
}

size_t Utf8PrefixSize(std::string_view s) {
  return IsUtf8(s) ? s.size() : FirstInvalidByte(s, 0);
}

std::string ValidUtf8(std::string_view s) {
  std::string out(s);
  for (size_t at = Utf8PrefixSize(s); at < s.size(); at = FirstInvalidByte(s, at + 1)) {
    out[at] = '?';
  }
  return out;
}

}  // namespace aurora
