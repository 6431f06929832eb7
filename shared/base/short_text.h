// Compares and copies texts that usually have a few bytes, such as the names of JSON members. Two words that may
// overlap cover such a text in fewer instructions than a call of memcmp or memcpy takes.
// Thread: pure functions. Bounds: any size is correct; nothing outside the texts is read or written.
#pragma once

#include <cstddef>
#include <cstring>
#include <string_view>

namespace aurora {
namespace short_text_internal {

// Both require: kWord <= size <= 2 * kWord.
template <size_t kWord>
[[gnu::always_inline]] inline bool EqualEnds(const char* a, const char* b, size_t size) {
  return std::memcmp(a, b, kWord) == 0 && std::memcmp(a + size - kWord, b + size - kWord, kWord) == 0;
}
template <size_t kWord>
[[gnu::always_inline]] inline void CopyEnds(const char* from, size_t size, char* to) {
  std::memcpy(to, from, kWord);
  std::memcpy(to + size - kWord, from + size - kWord, kWord);
}

}  // namespace short_text_internal

// As a == b.
[[gnu::always_inline]] inline bool EqualShort(std::string_view a, std::string_view b) {
  using short_text_internal::EqualEnds;
  const size_t size = b.size();
  if (a.size() != size) {
    return false;
  }
  if (size >= 4 && size <= 8) {
    return EqualEnds<4>(a.data(), b.data(), size);
  }
  size_t at = 0;
  for (; at + 8 <= size; at += 8) {
    if (std::memcmp(a.data() + at, b.data() + at, 8) != 0) {
      return false;
    }
  }
  while (at < size && a[at] == b[at]) {
    ++at;
  }
  return at == size;
}

// Returns the end of the copy. Requires: it does not overlap the text.
[[gnu::always_inline]] inline char* CopyShort(std::string_view text, char* to) {
  using short_text_internal::CopyEnds;
  const size_t size = text.size();
  if (size >= 4 && size <= 8) {
    CopyEnds<4>(text.data(), size, to);
  } else if (size > 8 && size <= 16) {
    CopyEnds<8>(text.data(), size, to);
  } else if (size > 16 && size <= 32) {
    CopyEnds<16>(text.data(), size, to);
  } else if (size > 0) {
    std::memcpy(to, text.data(), size);
  }
  return to + size;
}

}  // namespace aurora
