// UTF-8 (RFC 3629). Thread: pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace aurora {

// Length of the sequence that begins with this byte; 0: none does.
constexpr size_t Utf8LengthOf(unsigned char lead) {
  return lead < 0x80 ? 1 : lead < 0xc2 ? 0 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : lead < 0xf5 ? 4 : 0;
}

// Length of the sequence at the front (no overlong forms, no surrogates), or 0 if there is none. Requires: `s` is not
// empty.
constexpr size_t Utf8SequenceLength(std::string_view s) {
  const auto at = [&](size_t i) { return static_cast<unsigned char>(s[i]); };
  const unsigned char lead = at(0);
  const size_t length = Utf8LengthOf(lead);
  if (length == 0 || length > s.size()) {
    return 0;
  }
  for (size_t i = 1; i < length; ++i) {
    if ((at(i) & 0xc0) != 0x80) {
      return 0;
    }
  }
  const bool overlong = (lead == 0xe0 && at(1) < 0xa0) || (lead == 0xf0 && at(1) < 0x90);
  const bool beyond = (lead == 0xed && at(1) > 0x9f) || (lead == 0xf4 && at(1) > 0x8f);
  return overlong || beyond ? 0 : length;
}

// The size of the longest beginning of `s` that is UTF-8.
constexpr size_t Utf8PrefixSize(std::string_view s) {
  size_t size = 0;
  while (size < s.size()) {
    const size_t length = static_cast<unsigned char>(s[size]) < 0x80 ? 1 : Utf8SequenceLength(s.substr(size));
    if (length == 0) {
      break;
    }
    size += length;
  }
  return size;
}

// `s` with "?" for each byte that is not UTF-8.
inline std::string ValidUtf8(std::string_view s) {
  std::string out(s);
  for (size_t at = Utf8PrefixSize(s); at < s.size(); at += Utf8PrefixSize(s.substr(at))) {
    out[at++] = '?';
  }
  return out;
}

}  // namespace aurora
