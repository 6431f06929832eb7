// What the vector kernels do with the bit masks of 64 bytes, whichever instructions have made them.
// Source: "Parsing Gigabytes of JSON per Second" (Langdale and Lemire, 2019), without its index of tokens.
// Thread: pure.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "dataplane/base/scan/scan.h"

namespace aurora::scan {

inline constexpr size_t kBlockBytes = 64;  // a uint64_t has a bit for each
inline constexpr uint64_t kAll = ~uint64_t{0};
inline constexpr uint8_t kLastControl = 0x1F;

inline size_t First(uint64_t bits) {
  return static_cast<size_t>(std::countr_zero(bits));
}

// A body that has just been received is not in the nearest caches, and the processor does not look beyond a page.
inline void Prefetch(std::string_view text, size_t at) {
  constexpr size_t kAheadBytes = 2048;
  // NOLINTNEXTLINE(performance-no-int-to-ptr): a prefetch may point beyond the text, but pointer arithmetic may not
  __builtin_prefetch(reinterpret_cast<const void*>(reinterpret_cast<uintptr_t>(text.data()) + at + kAheadBytes));
}

// The kinds of the bytes of a block.
struct Block {
  uint64_t quotes = 0;
  uint64_t backslashes = 0;
  uint64_t controls = 0;
  uint64_t opening = 0;
  uint64_t closing = 0;
};

// The bytes that a backslash escapes, also backslashes. `carry`: the first byte is escaped by the block before, and
// later: this block escapes the first byte of the next one.
inline uint64_t Escaped(uint64_t backslashes, uint64_t& carry) {
  constexpr uint64_t kOdd = 0xAAAA'AAAA'AAAA'AAAA;
  const uint64_t active = backslashes & ~carry;
  // The subtraction leaves a bit for every other backslash of a run, from its first, and after a run of odd length.
  const uint64_t marks = ((active << 1 | kOdd) - active) ^ kOdd;
  const uint64_t escaped = marks ^ (backslashes | carry);
  carry = (marks & backslashes) >> (kBlockBytes - 1);
  return escaped;
}

// Bit i: the number of bits up to i is odd. So bits are set from an opening quote up to its closing quote.
inline uint64_t Between(uint64_t quotes) {
#pragma GCC unroll 6
  for (size_t shift = 1; shift < kBlockBytes; shift *= 2) {
    quotes ^= quotes << shift;
  }
  return quotes;
}

// The bit of the bracket that closes the value; 0: it goes on after this block, at the new `depth`.
inline uint64_t LastBracket(uint64_t opening, uint64_t closing, uint64_t& depth) {
  if (static_cast<uint64_t>(std::popcount(closing)) < depth) [[likely]] {
    depth += static_cast<uint64_t>(std::popcount(opening) - std::popcount(closing));
    return 0;
  }
  for (uint64_t rest = opening | closing; rest != 0; rest &= rest - 1) {
    const uint64_t bracket = rest & -rest;
    depth = (opening & bracket) != 0 ? depth + 1 : depth - 1;
    if (depth == 0) {
      return bracket;
    }
  }
  return 0;
}

// 1: the byte at `at` is escaped. `carry` tells the same of the byte at `from`.
inline uint64_t CarryAt(std::string_view text, size_t from, uint64_t carry, size_t at) {
  size_t begin = at;
  while (begin > from && text[begin - 1] == '\\') {
    --begin;
  }
  return (at - begin + (begin == from ? carry : 0)) % 2;
}

// Kernels::skip_json_value. `reader` has the vector instructions: Read(at) classifies a block, SkipString(at) skips the
// blocks in which a string certainly goes on, and ascii() tells whether all that both have seen is ASCII.
template <class Reader>
size_t SkipJsonValueWith(Reader& reader, std::string_view text, size_t from, Skipped& skipped) {
  const bool is_string = text[from] == '"';
  uint64_t before = 0;  // kAll: the block before ended inside a string
  uint64_t carry = 0;
  uint64_t depth = 0;
  for (size_t at = from; at < text.size();) {
    const Block block = reader.Read(at);
    const uint64_t quotes = block.quotes & ~Escaped(block.backslashes, carry);
    const uint64_t inside = Between(quotes) ^ before;
    const uint64_t ends =
        is_string ? quotes & ~inside : LastBracket(block.opening & ~inside, block.closing & ~inside, depth);
    if ((block.controls & inside & (ends - 1) & ~ends) != 0) {
      break;
    }
    if (ends != 0) {
      skipped.ascii = skipped.ascii && reader.ascii();
      return at + First(ends) + 1;
    }
    at += kBlockBytes;
    before = (inside >> (kBlockBytes - 1)) != 0 ? kAll : 0;
    if (inside == kAll && at < text.size()) {
      const size_t later = reader.SkipString(at);
      if (skipped.middles != nullptr && later - at > kBlockBytes) {
        skipped.middles->push_back(text.substr(at, later - at - kBlockBytes));
      }
      carry = CarryAt(text, at, carry, later);
      at = later;
    }
  }
  return kNone;
}

}  // namespace aurora::scan
