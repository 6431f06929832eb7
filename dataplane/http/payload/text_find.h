// Searches in JSON text, sixteen bytes at a time: what the readers of usage share.
// Thread: pure. Errors: none; a search without a hit ends at `end`.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>

#if defined(__SSE2__)
#include <emmintrin.h>
#endif

namespace aurora::llm {

// The first comparison is enough for nearly every character.
inline bool IsJsonSpace(char c) {
  return static_cast<uint8_t>(c) <= ' ' && (c == ' ' || c == '\n' || c == '\r' || c == '\t');
}

inline const char* SkipJsonSpace(const char* at, const char* end) {
  while (at != end && IsJsonSpace(*at)) {
    ++at;
  }
  return at;
}

// The next quote or backslash.
inline const char* FindQuoteOrEscape(const char* at, const char* end) {
#if defined(__SSE2__)
  const __m128i quote = _mm_set1_epi8('"');
  const __m128i escape = _mm_set1_epi8('\\');
  while (end - at >= 16) {
    const __m128i bytes = _mm_loadu_si128(reinterpret_cast<const __m128i*>(at));
    const auto hits = static_cast<uint32_t>(
        _mm_movemask_epi8(_mm_or_si128(_mm_cmpeq_epi8(bytes, quote), _mm_cmpeq_epi8(bytes, escape))));
    if (hits != 0) {
      return at + std::countr_zero(hits);
    }
    at += 16;
  }
#endif
  while (at != end && *at != '"' && *at != '\\') {
    ++at;
  }
  return at;
}

// The next `"s`, or near the end any position from which the caller must look at each character.
inline const char* FindQuotedS(const char* at, [[maybe_unused]] const char* end) {
#if defined(__SSE2__)
  const __m128i quote = _mm_set1_epi8('"');
  const __m128i s = _mm_set1_epi8('s');
  while (end - at >= 17) {
    const __m128i first = _mm_loadu_si128(reinterpret_cast<const __m128i*>(at));
    const __m128i second = _mm_loadu_si128(reinterpret_cast<const __m128i*>(at + 1));
    const auto hits = static_cast<uint32_t>(
        _mm_movemask_epi8(_mm_and_si128(_mm_cmpeq_epi8(first, quote), _mm_cmpeq_epi8(second, s))));
    if (hits != 0) {
      return at + std::countr_zero(hits);
    }
    at += 16;
  }
#endif
  return at;
}

// The next quote, brace or bracket. Other characters may be returned too, so the caller looks at what it got.
template <bool kColons = false>
inline const char* FindStructure(const char* at, const char* end) {
#if defined(__SSE2__)
  // Braces and brackets are the characters that become 0x7f with these bits set, besides '_', 'y' and 'Y', which do
  // not occur outside strings.
  const __m128i bits = _mm_set1_epi8(0x26);
  const __m128i bracket = _mm_set1_epi8(0x7f);
  const __m128i quote = _mm_set1_epi8('"');
  while (end - at >= 16) {
    const __m128i bytes = _mm_loadu_si128(reinterpret_cast<const __m128i*>(at));
    const __m128i colons = kColons ? _mm_cmpeq_epi8(bytes, _mm_set1_epi8(':')) : _mm_setzero_si128();
    const auto hits = static_cast<uint32_t>(_mm_movemask_epi8(_mm_or_si128(
        _mm_or_si128(_mm_cmpeq_epi8(_mm_or_si128(bytes, bits), bracket), _mm_cmpeq_epi8(bytes, quote)), colons)));
    if (hits != 0) {
      return at + std::countr_zero(hits);
    }
    at += 16;
  }
#endif
  while (at != end && *at != '"' && (*at | 0x26) != 0x7f && !(kColons && *at == ':')) {
    ++at;
  }
  return at;
}

// Whether there is a brace or a bracket, inside of strings too.
inline bool HasBrackets(const char* at, const char* end) {
#if defined(__SSE2__)
  const __m128i bit = _mm_set1_epi8(0x20);
  const __m128i open = _mm_set1_epi8('{');
  const __m128i close = _mm_set1_epi8('}');
  for (; end - at >= 16; at += 16) {
    const __m128i bytes = _mm_or_si128(_mm_loadu_si128(reinterpret_cast<const __m128i*>(at)), bit);
    if (_mm_movemask_epi8(_mm_or_si128(_mm_cmpeq_epi8(bytes, open), _mm_cmpeq_epi8(bytes, close))) != 0) {
      return true;
    }
  }
#endif
  while (at != end && (*at | 0x20) != '{' && (*at | 0x20) != '}') {
    ++at;
  }
  return at != end;
}

// The position of the quote that ends the string which `at` is inside of. Null: the text ends before it.
inline const char* ReadToQuote(const char* at, const char* end) {
  while ((at = FindQuoteOrEscape(at, end)) != end) {
    if (*at == '"') [[likely]] {
      return at;
    }
    at += end - at > 1 ? 2 : 1;
  }
  return nullptr;
}

// The position of the comma or bracket that follows the JSON value at `at`. Null: the text ends before it.
inline const char* SkipValue(const char* at, const char* end) {
  int depth = 0;
  while (at != end) {
    const char c = *at;
    if (c == '"') {
      at = ReadToQuote(at + 1, end);
      if (at == nullptr) {
        return nullptr;
      }
    } else if (c == '{' || c == '[') {
      ++depth;
    } else if (c == '}' || c == ']') {
      if (depth == 0) {
        return at;
      }
      --depth;
    } else if (c == ',' && depth == 0) {
      return at;
    }
    ++at;
  }
  return nullptr;
}

}  // namespace aurora::llm
