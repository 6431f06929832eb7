// Escapes text for a JSON string. Source: RFC 8259, section 7. Thread: pure functions. Bounds: at most 6 bytes of
// output for each byte of input; nothing is allocated here. Always: bytes from 0x7f up are copied unchanged, so the
// output is valid UTF-8 only if the input is.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <string_view>

#if defined(__SSE2__)
#include <emmintrin.h>
#endif

namespace aurora {

// How a line feed is written. Both forms mean the same, but released formats differ in which one they use.
enum class JsonNewline : uint8_t {
  kShort,    // a backslash and "n"
  kUnicode,  // four hexadecimal digits, like every other control character
};

// The first quote, backslash or control character in [at, end), or `end`.
[[gnu::always_inline]] inline const char* FindJsonSpecial(const char* at, const char* end) {
#if defined(__SSE2__)
  const __m128i quote = _mm_set1_epi8('"');
  const __m128i escape = _mm_set1_epi8('\\');
  const __m128i control = _mm_set1_epi8(0x1f);
  while (end - at >= 16) {
    const __m128i bytes = _mm_loadu_si128(reinterpret_cast<const __m128i*>(at));
    const __m128i hit = _mm_or_si128(_mm_or_si128(_mm_cmpeq_epi8(bytes, quote), _mm_cmpeq_epi8(bytes, escape)),
                                     _mm_cmpeq_epi8(_mm_min_epu8(bytes, control), bytes));
    const auto hits = static_cast<uint32_t>(_mm_movemask_epi8(hit));
    if (hits != 0) {
      return at + std::countr_zero(hits);
    }
    at += 16;
  }
#endif
  static constexpr std::array<bool, 256> kUnescaped = [] {
    std::array<bool, 256> table{};
    for (size_t c = 0x20; c < table.size(); ++c) {
      table[c] = c != '"' && c != '\\';
    }
    return table;
  }();
  while (at != end && kUnescaped[static_cast<unsigned char>(*at)]) {
    ++at;
  }
  return at;
}

namespace json_string_internal {

// `stop`: the first byte to escape. Not inlined, so that the common case needs few registers.
template <class Append>
[[gnu::noinline]] void EscapeFrom(const char* stop, const char* end, JsonNewline newline, Append append) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  while (stop != end) {
    const auto byte = static_cast<unsigned char>(*stop);
    if (byte == '"') {
      append("\\\"");
    } else if (byte == '\\') {
      append("\\\\");
    } else if (byte == '\n' && newline == JsonNewline::kShort) {
      append("\\n");
    } else {
      const std::array<char, 6> code = {'\\', 'u', '0', '0', kDigits[byte >> 4], kDigits[byte & 15]};
      append(std::string_view(code.data(), code.size()));
    }
    const char* const at = stop + 1;
    stop = FindJsonSpecial(at, end);
    append(std::string_view(at, static_cast<size_t>(stop - at)));
  }
}

}  // namespace json_string_internal

// Passes the escaped text, without enclosing quotes, to `append(std::string_view)` in one or more parts.
template <class Append>
[[gnu::always_inline]] inline void EscapeJson(std::string_view text, JsonNewline newline, Append append) {
  const char* const end = text.data() + text.size();
  const char* const stop = FindJsonSpecial(text.data(), end);
  append(std::string_view(text.data(), static_cast<size_t>(stop - text.data())));
  if (stop != end) [[unlikely]] {
    json_string_internal::EscapeFrom(stop, end, newline, append);
  }
}

}  // namespace aurora
