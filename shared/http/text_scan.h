// SkipText: finds the end of a run of printable ASCII, sixteen bytes at a time. Heads consist almost entirely of it.
// Thread: pure. Bounds: never reads at or beyond `end`.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>
#include <string_view>

#if defined(__SSE2__)
#include <emmintrin.h>
#endif

namespace aurora::http {

// The first byte in [at, end) that is not 0x20..0x7e, or `end`.
inline const char* SkipText(const char* at, const char* end) {
#if defined(__SSE2__)
  const __m128i low = _mm_set1_epi8(0x1f);
  const __m128i high = _mm_set1_epi8(0x7f);
  for (; end - at >= 16; at += 16) {
    // The comparison is signed, so bytes from 0x80 on count as less than 0x1f.
    const __m128i bytes = _mm_loadu_si128(reinterpret_cast<const __m128i*>(at));
    const __m128i text = _mm_and_si128(_mm_cmpgt_epi8(bytes, low), _mm_cmplt_epi8(bytes, high));
    const auto mask = static_cast<uint32_t>(_mm_movemask_epi8(text));
    if (mask != 0xffff) {
      return at + std::countr_one(mask);
    }
  }
#endif
  while (at != end && *at >= 0x20 && *at < 0x7f) {
    ++at;
  }
  return at;
}

// Whether all bytes are 0x20..0x7e. Most values are short, so it reads words, of which the last may overlap.
inline bool IsText(std::string_view text) {
  constexpr uint64_t kOnes = 0x0101010101010101;
  const char* const end = text.data() + text.size();
  if (text.size() < sizeof kOnes || text.size() > 2 * sizeof kOnes) {
    return SkipText(text.data(), end) == end;
  }

  const auto high_bits_of_others = [](const char* at) {
    uint64_t word = 0;
    std::memcpy(&word, at, sizeof word);
    return (word | (word + kOnes) | (word - 0x20 * kOnes)) & 0x80 * kOnes;
  };
  return (high_bits_of_others(text.data()) | high_bits_of_others(end - sizeof kOnes)) == 0;
}

// Skips letters and '-', of which nearly all names of headers consist. It may stop early.
inline const char* SkipUsualName(const char* at, [[maybe_unused]] const char* end) {
#if defined(__SSE2__)
  if (end - at >= 16) {
    const __m128i bytes = _mm_loadu_si128(reinterpret_cast<const __m128i*>(at));
    const __m128i lower = _mm_or_si128(bytes, _mm_set1_epi8(0x20));
    const __m128i letters =
        _mm_and_si128(_mm_cmpgt_epi8(lower, _mm_set1_epi8('a' - 1)), _mm_cmplt_epi8(lower, _mm_set1_epi8('z' + 1)));
    const __m128i usual = _mm_or_si128(letters, _mm_cmpeq_epi8(bytes, _mm_set1_epi8('-')));
    return at + std::countr_one(static_cast<uint32_t>(_mm_movemask_epi8(usual)));
  }
#endif
  return at;
}

}  // namespace aurora::http
