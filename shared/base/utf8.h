// UTF-8 (RFC 3629), validated by simdjson. Thread: pure functions. Bounds: linear in the text.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace aurora {

bool IsUtf8(std::string_view s);

// Length of the sequence that begins with this byte; 0: none does.
constexpr size_t Utf8LengthOf(unsigned char lead) {
  return lead < 0x80 ? 1 : lead < 0xc2 ? 0 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : lead < 0xf5 ? 4 : 0;
}

// Length of the valid sequence at the front, or 0 if there is none. Requires: `s` is not empty.
inline size_t Utf8SequenceLength(std::string_view s) {
  const size_t length = Utf8LengthOf(static_cast<unsigned char>(s.front()));
  return length <= 1 || IsUtf8(s.substr(0, length)) ? length : 0;
}

// The size of the longest beginning of `s` that is UTF-8.
size_t Utf8PrefixSize(std::string_view s);

// `s` with "?" for each byte that is not UTF-8.
std::string ValidUtf8(std::string_view s);

// Writes a code point, which takes up to four bytes, and returns the end. Neither simdjson nor Abseil has a public
// function for this.
inline char* PutUtf8(char* to, uint32_t code) {
  const auto put = [&to](uint32_t byte) { *to++ = static_cast<char>(byte); };
  if (code < 0x80) {
    put(code);
  } else if (code < 0x800) {
    put(0xc0 | (code >> 6));
    put(0x80 | (code & 0x3f));
  } else if (code < 0x10000) {
    put(0xe0 | (code >> 12));
    put(0x80 | ((code >> 6) & 0x3f));
    put(0x80 | (code & 0x3f));
  } else {
    put(0xf0 | (code >> 18));
    put(0x80 | ((code >> 12) & 0x3f));
    put(0x80 | ((code >> 6) & 0x3f));
    put(0x80 | (code & 0x3f));
  }
  return to;
}

}  // namespace aurora
